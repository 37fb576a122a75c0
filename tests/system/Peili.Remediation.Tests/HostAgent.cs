using System.Net;
using System.Runtime.InteropServices;
using Peili.LocalCluster;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Systemd;

namespace Peili.Remediation.Tests;

/// <summary>An agent that runs as a unit of a host, and so sees the host's paths.</summary>
internal sealed class HostAgent
{
    private static readonly Poll s_poll = new(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100));

    private readonly IPEndPoint _operations = FreePort.Find();

    /// <summary>Adds the unit to a host that is not booted yet.</summary>
    /// <param name="host">The host.</param>
    /// <param name="options">More options of <c>serve</c>.</param>
    /// <param name="settings">More lines of the unit.</param>
    public void AddTo(SystemdHost host, string options, string settings = "")
    {
        var peer = FreePort.Find();
        host.AddUnit(
            "peili-agent.service",
            $"""
             After=containerd.service k0s.service
             [Service]
             Environment=DOTNET_ROOT={Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory())}
             ExecStart="{Checkout.Programs}/peili-agent" serve --insecure --node-name test {options} \
               --registry-address {FreePort.Find()} --peer-address {peer} --advertise-address {peer} --ops-address {_operations}
             {settings}
             """);
    }

    /// <summary>Waits until a path of the operations listener succeeds and has a text. Returns its body.</summary>
    public async Task<string> WaitForAsync(string path, string text = "")
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var seen = "";
        await s_poll.UntilAsync(HasTextAsync, () => $"the agent's {path} has \"{text}\": {seen}", TestContext.Current.CancellationToken);
        return seen;

        async Task<bool> HasTextAsync()
        {
            try
            {
                seen = await client.GetStringAsync(new Uri($"http://{_operations}{path}"), TestContext.Current.CancellationToken);
                return seen.Contains(text, StringComparison.Ordinal);
            }
            catch (HttpRequestException exception)
            {
                seen = exception.Message;
                return false;
            }
        }
    }
}
