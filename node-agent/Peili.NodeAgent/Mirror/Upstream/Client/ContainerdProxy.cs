using System.Collections;
using System.Net;
using Peili.Containerd;
using Peili.Containerd.Daemon;
using Peili.NodeAgent.Common.Configuration;
using Peili.Shared;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// The HTTP proxies of this node's containerd, from its process. A pod may not see that process' environment, only its unit, and not every file that
/// the unit names: there the agent's own proxies count first, which somebody named for this.
/// </summary>
/// <param name="options">Says which containerd.</param>
/// <param name="host">Where its process and unit are.</param>
/// <param name="own">The agent's own proxies.</param>
/// <param name="time">Says when to look again.</param>
internal sealed class ContainerdProxy(AgentOptions options, HostRoot host, ProxySettings own, TimeProvider time) : IWebProxy
{
    /// <summary>containerd may be started anew with others.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>What cannot be seen now may be in a moment, when containerd has started. The search is too slow for each request.</summary>
    private static readonly TimeSpan s_unseenPeriod = TimeSpan.FromSeconds(5);

    private volatile Seen? _seen;

    /// <inheritdoc/>
    public ICredentials? Credentials
    {
        get => Current.Credentials;
        set => throw new NotSupportedException();
    }

    private ProxySettings Current
    {
        get
        {
            if (_seen is not { } seen || time.GetElapsedTime(seen.At) > seen.Lifetime)
            {
                var startup = DaemonStartup.Find(host, options.ContainerdSocket);
                var proxies = startup is { IsEnvironmentWhole: true } || own.IsEmpty ? startup?.Proxies ?? own : own;
                _seen = seen = new Seen(time.GetTimestamp(), startup?.Environment is null ? s_unseenPeriod : Period, proxies);
            }

            return seen.Proxies;
        }
    }

    /// <summary>The proxies that this process was started with, read as containerd would: <c>NO_PROXY</c> may have networks.</summary>
    public static ProxySettings OfThisProcess() => ProxySettings.FromEnvironment(
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(variable => (string)variable.Key, variable => (string?)variable.Value ?? string.Empty, StringComparer.Ordinal));

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) => Current.GetProxy(destination);

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => Current.IsBypassed(host);

    private sealed record Seen(long At, TimeSpan Lifetime, ProxySettings Proxies);
}
