using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>What every test on a mirrored cluster needs.</summary>
public abstract class ClusterTest(MirroredCluster nodes)
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    protected static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    protected MirroredCluster Nodes => nodes;

    /// <summary>Skips where no cluster can run; otherwise every node and the upstream work.</summary>
    protected async Task PrepareAsync()
    {
        Assert.SkipWhen(nodes.WhyNot is not null, nodes.WhyNot ?? string.Empty);
        await nodes.RestoreAsync(GetType(), Cancelled);
    }

    protected Task<PushedImage> SmallImageAsync() => nodes.PublishAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);

    protected Task<PushedImage> OneLayerAsync(long size) => nodes.PublishAsync(ImageRecipe.OneLayer(MirroredCluster.NextSeed(), size), Cancelled);

    /// <summary>Imports an image that no registry has.</summary>
    protected async Task<(string Reference, BuiltImage Image)> ImportAsync(ClusterNode node)
    {
        var before = await CountImagesAsync(node);
        var image = await nodes.Cluster.BuildAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        var reference = $"air.gap/imported/app{MirroredCluster.NextSeed()}";
        var archive = Path.Combine(image.Directory, "archive.tar");
        await image.WriteOciArchiveAsync(archive, $"{reference}:v1", Cancelled);
        await node.Containerd.ImportAsync(archive, Cancelled);
        await EventuallyAsync(async () => await CountImagesAsync(node) > before);
        await nodes.Cluster.WaitAnnouncedAsync(node, image, Cancelled);
        return (reference, image);
    }

    /// <summary>One pull that must succeed.</summary>
    protected async Task<TimeSpan> PullAsync(ClusterNode node, string reference, NetworkCredential? login = null)
    {
        var result = await node.Containerd.PullAsync(reference, login, Patience, Cancelled);
        result.Error.ShouldBeNull($"pull of {reference} on {node.Name}\n{nodes.ReadAgentLogs()}");
        return result.Elapsed;
    }

    /// <summary>One pull that must succeed, and that every other agent has heard of.</summary>
    protected async Task PullAndAnnounceAsync(ClusterNode node, PushedImage image)
    {
        await PullAsync(node, image.ByTag);
        await WaitAnnouncedAsync(node, image);
    }

    /// <summary>Waits until <c>locate</c> on every other node names the holder, for the image's tag and each of its blobs.</summary>
    protected Task WaitAnnouncedAsync(ClusterNode holder, PushedImage image) => nodes.Cluster.WaitAnnouncedAsync(
        holder, image.References, [.. nodes.Cluster.Nodes.Where(node => node.Agent.IsRunning && node != holder)], Cancelled);

    /// <summary>Waits until a node reports that "Everybody", "Credentials" or "None" has a grant for an image.</summary>
    protected Task WaitForGrantAsync(ClusterNode node, string image, string grant) =>
        EventuallyAsync(async () => (await node.Agent.ReadAsync($"/copies?ref={image}", Cancelled)).ReadGrant() == grant);

    /// <summary>
    /// A pull and, if containerd refused a blob, one more: for a damaged copy the manual promises only kubelet's retry.
    /// kubelet waits for ten seconds in between, and long before that the agent has seen the refusal.
    /// </summary>
    protected async Task PullTwiceIfRefusedAsync(ClusterNode node, string reference)
    {
        var before = await MirroredCluster.ReadTotalAsync(node, "wrongDigests", Cancelled);
        var result = await node.Containerd.PullAsync(reference, Patience, Cancelled);
        Report($"the first attempt on {node.Name} {(result.Succeeded ? "succeeded" : "failed")}");
        if (!result.Succeeded)
        {
            await EventuallyAsync(
                async () => await MirroredCluster.ReadTotalAsync(node, "wrongDigests", Cancelled) > before
                    && !node.Containerd.Content.ReadIngests().Any(ingest => result.Error!.Contains(ingest.Reference, StringComparison.Ordinal)),
                () => $"{result.Error}; {before} wrong before, ingests {string.Join(", ", node.Containerd.Content.ReadIngests())}");
            await PullAsync(node, reference);
        }
    }

    /// <summary>The bytes that upstream has sent in this test, in multiples of the image.</summary>
    protected async Task<double> UpstreamRatioAsync(PushedImage image)
    {
        var requests = await nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled);
        var sent = requests.Where(request => request.Method == "GET").Sum(request => request.BodyBytes);
        return (double)sent / image.Image.Blobs.Sum(blob => blob.Size);
    }

    /// <summary>Every blob of the image is in the node's content store with the right bytes.</summary>
    protected static async Task ShouldHoldAsync(ClusterNode node, BuiltImage image) =>
        (await node.Containerd.Content.FindProblemsAsync(image.Blobs, Cancelled)).ShouldBeEmpty(node.Name);

    /// <param name="condition">What will be true.</param>
    /// <param name="seen">What is seen instead, where the agents' logs do not say it.</param>
    protected Task EventuallyAsync(Func<Task<bool>> condition, Func<string?>? seen = null) =>
        new Poll(Patience, TimeSpan.FromMilliseconds(500))
            .UntilAsync(condition, () => $"{seen?.Invoke()}\n{nodes.ReadAgentLogs()}", Cancelled);

    /// <summary>What an administrator writes into a node's certs.d, with the agent in front a moment later.</summary>
    protected async Task WriteHostsAsync(ClusterNode node, string registry, string hosts)
    {
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, registry)).FullName, "hosts.toml");
        await File.WriteAllTextAsync(file, hosts, Cancelled);
        await EventuallyAsync(async () => (await File.ReadAllTextAsync(file, Cancelled)).Contains($"{AgentProcess.RegistryEndpoint}", StringComparison.Ordinal));
    }

    /// <summary>A figure for whoever reads the test's output.</summary>
    protected static void Report(string figure) => TestContext.Current.SendDiagnosticMessage(figure);

    private static async Task<int> CountImagesAsync(ClusterNode node) =>
        (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("containerd").GetProperty("images").GetInt32();
}
