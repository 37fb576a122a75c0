using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Resolves a tag for a client other than containerd, at the hosts of hosts.toml in their order.</summary>
internal sealed class RegistryTags(UpstreamRoutes routes, RegistryClient client, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = UpstreamOptions.MaxSilenceTimeout;

    /// <summary>Returns the answer of the first host that names a digest, or else the most telling one.</summary>
    /// <param name="registry">The registry, as image names have it. The caller checks that it may be asked.</param>
    /// <param name="path">Repository and tag.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async Task<HostAnswer> ResolveAsync(string registry, RegistryPath path, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        HostAnswer? result = null;
        foreach (var host in routes.Of(registry))
        {
            HostAnswer answer;
            try
            {
                answer = await client.AskAsync(new HostRequest(host, registry, path), either.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                answer = new HostAnswer(HostOutcome.Timeout, $"{host.Url}: no answer within {s_timeout.TotalSeconds:0} s");
            }

            if (answer.Digest is not null)
            {
                return answer;
            }

            // A refusal says more than a host that does not have the tag, and the registry says more than a mirror.
            answer = answer.Outcome == HostOutcome.Found ? answer with { Message = $"{host.Url} names no digest" } : answer;
            result = result is { Outcome: HostOutcome.Refused } && answer.Outcome != HostOutcome.Refused ? result : answer;
        }

        return result ?? new HostAnswer(HostOutcome.Unreachable, "containerd asks no other host for it");
    }
}
