using System.Diagnostics;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;

namespace Peili.Bench.Large;

/// <summary>Sends agents the requests that the operator sends for an ImageSet.</summary>
internal sealed class OperatorCalls(CertificateAuthority authority, CancellationToken cancellationToken)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromHours(6);

    private ulong _version;

    /// <summary>Makes an image a part of the node's sets.</summary>
    public Task WatchAsync(ClusterNode node, PushedImage image) => CallAsync(node, (client, agent) =>
        client.WatchAsync(agent, new WatchRequest { Version = NextVersion(), Images = { image.ByTag } }, cancellationToken));

    /// <summary>Completes when the node has staged an image.</summary>
    public Task StageAsync(ClusterNode node, PushedImage image) => CallAsync(node, async (client, agent) =>
    {
        var request = new StageRequest { Version = NextVersion(), Images = { image.ByDigest } };
        await client.StageAsync(agent, request, cancellationToken);
        for (var start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < s_patience;)
        {
            var status = (await client.StatusAsync(agent, cancellationToken)).Staging;
            switch ((StagingState)status.States[0])
            {
                case StagingState.Staged:
                    return;
                case StagingState.Staging:
                    await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
                    break;
                default:
                    throw new InvalidOperationException($"{node.Name} could not stage {image.ByTag}: {status.Failures}");
            }
        }

        throw new TimeoutException($"{node.Name} did not stage {image.ByTag} within {s_patience}");
    });

    /// <summary>Sends an empty list, so that the node gives up its staged images.</summary>
    public Task StageNothingAsync(ClusterNode node) =>
        CallAsync(node, (client, agent) => client.StageAsync(agent, new StageRequest { Version = NextVersion() }, cancellationToken));

    private ulong NextVersion() => Interlocked.Increment(ref _version);

    private async Task CallAsync(ClusterNode node, Func<AgentClient, AgentEndpoint, Task> call)
    {
        var (certificate, key) = authority.Issue(PeerIdentity.Operator);
        var credentials = PeerCredentials.Parse(authority.Pem, certificate, key);
        using var client = new AgentClient(() => credentials, TimeProvider.System, TimeSpan.FromSeconds(30));
        await using var forward = new PortForward(node.Machine, node.Agent.AdvertisedEndpoint);
        await call(client, new AgentEndpoint(node.Name, forward.EndPoint));
    }
}
