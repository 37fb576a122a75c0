using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>The base of the outage tests. They share one cluster, and each runs on all containerd releases at once.</summary>
[Collection(nameof(OutageCluster))]
public abstract class OutageTest(OutageCluster nodes)
{
    protected static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    protected OutageCluster Nodes => nodes;

    /// <summary>Compares each situation on each release.</summary>
    protected async Task CompareAsync(IEnumerable<Situation> situations, Policy policy = Policy.Default)
    {
        await nodes.PrepareAsync(policy);
        await Comparison.RunAllAsync(
            nodes, [.. situations.SelectMany(situation => OutageCluster.Releases.Select(release => situation with { Release = release }))]);
    }

    /// <summary>Runs a test on each node with an agent, and reports the failures of all.</summary>
    protected async Task OnEachReleaseAsync(Func<ClusterNode, Task> test, Policy policy = Policy.Default)
    {
        await nodes.PrepareAsync(policy);
        await OnEachReleaseAsIsAsync(test);
    }

    /// <summary>The same, with the settings that the agents have now.</summary>
    protected async Task OnEachReleaseAsIsAsync(Func<ClusterNode, Task> test)
    {
        var errors = await Task.WhenAll(OutageCluster.Releases.Select(async release =>
            await Record.ExceptionAsync(() => test(nodes.WithAgent(release))) is { } error ? $"{release}: {error}" : null));
        Assert.True(errors.All(error => error is null), string.Join("\n\n", errors.OfType<string>()));
    }

    protected static Task<PullResult> PullAsync(ClusterNode node, string reference, NetworkCredential? account = null) =>
        node.Containerd.PullAsync(reference, account, OutageCluster.Patience, Cancelled);

    /// <summary>Pulls a tag, and checks that it yields the image.</summary>
    protected static async Task ShouldPullAsync(
        ClusterNode node, FakeRegistry registry, PushedImage image, NetworkCredential? account = null)
    {
        var pull = await PullAsync(node, image.ByTag, account);
        if (pull.ImageId != Comparison.IdOf(image.Image))
        {
            Assert.Fail($"{image.ByTag}: {pull.Error ?? "the pull yielded another image"}\n{OutageCluster.Describe(node, registry)}");
        }
    }
}

#pragma warning disable MA0048 // An empty class that xUnit needs.
[CollectionDefinition(nameof(OutageCluster))]
public sealed class OutageCollection : ICollectionFixture<OutageCluster>;
#pragma warning restore MA0048
