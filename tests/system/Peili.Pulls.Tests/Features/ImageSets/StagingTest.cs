using System.Globalization;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>The first node pulls images, and the test has the second one stage them, as the operator would.</summary>
public abstract class StagingTest(MirroredCluster nodes) : ClusterTest(nodes)
{
    private ulong _version;

    protected ClusterNode Node => Nodes.Second;

    /// <summary>Publishes an image, and has the first node pull it.</summary>
    protected async Task<PushedImage> HoldAsync(ImageRecipe recipe)
    {
        var image = await Nodes.PublishAsync(recipe, Cancelled);
        await PullAndAnnounceAsync(Nodes.First, image);
        return image;
    }

    protected Task<PushedImage> HoldAsync(params LayerRecipe[] layers) =>
        HoldAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = layers });

    protected Task StageAsync(params PushedImage[] images) => StageAsync([.. images.Select(image => image.ByDigest)]);

    protected Task StageAsync(IReadOnlyList<string> references) => AsOperatorAsync((client, agent) =>
        client.StageAsync(agent, new StageRequest { Version = ++_version, Images = { references } }, Cancelled));

    /// <summary>Waits until the images of the last request have these states.</summary>
    protected async Task<StagingStatus> WaitForAsync(params StagingState[] states)
    {
        var status = new StagingStatus();
        await AsOperatorAsync((client, agent) => EventuallyAsync(
            async () => (status = (await client.StatusAsync(agent, Cancelled)).Staging).Version == _version
                && status.States.Select(state => (StagingState)state).SequenceEqual(states),
            () => $"{string.Join(", ", status.States.Select(state => (StagingState)state))}; {status.Failures}"));
        return status;
    }

    protected async Task<string[]> ListLeasesAsync() =>
        [.. (await CtrAsync("leases", "ls")).Split('\n').Where(line => line.StartsWith("peili-stage-", StringComparison.Ordinal))];

    /// <summary>Waits until staging holds nothing, and collects the garbage.</summary>
    protected async Task WaitForNoLeaseAsync()
    {
        await EventuallyAsync(async () => (await ListLeasesAsync()).Length == 0, () => "a lease is left");
        await CtrAsync("leases", "create", "--id", "test");
        await CtrAsync("leases", "rm", "--sync", "test");
    }

    protected async Task<string> CtrAsync(params string[] arguments) =>
        (await Node.Containerd.RunCtrAsync(arguments, Cancelled)).OutputOrThrow($"ctr {string.Join(' ', arguments)}");

    protected async Task<long> ReadMetricAsync(string series)
    {
        using var client = Node.Machine.CreateHttpClient();
        var lines = (await client.GetStringAsync(new Uri($"http://{AgentProcess.OperationsEndpoint}/metrics"), Cancelled)).Split('\n');
        var value = lines.Single(line => line.StartsWith(series, StringComparison.Ordinal)).Split(' ')[1];
        return long.Parse(value, CultureInfo.InvariantCulture);
    }

    protected async Task AsOperatorAsync(Func<AgentClient, AgentEndpoint, Task> call, ClusterNode? node = null)
    {
        node ??= Node;
        var (certificate, key) = Nodes.Authority.Issue(PeerIdentity.Operator);
        var credentials = PeerCredentials.Parse(Nodes.Authority.Pem, certificate, key);
        using var client = new AgentClient(() => credentials, TimeProvider.System, Patience);
        await using var forward = new PortForward(node.Machine, node.Agent.AdvertisedEndpoint);
        await call(client, new AgentEndpoint(node.Name, forward.EndPoint));
    }
}
