using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>A registry sees that an image is in use, although the nodes serve it. A holder that imports an image knows no pull.</summary>
public sealed class PullReportTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const string Private = $"{FakeRegistry.PrivatePrefix}app";

    private static NetworkCredential Owner => FakeRegistry.Owner;

    [Theory]
    [InlineData(Route.Direct)]
    [InlineData(Route.ContainerdProxy)]
    public Task First_pull_from_the_nodes_shows_the_registry_index_and_manifest_and_the_next_one_nothing(Route route) => OnEachReleaseAsync(
        async node =>
        {
            var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.OwnTokens, Route = route });
            var image = await HoldUnreportedAsync(registry, node);

            await ShouldPullAsync(node, registry, image, Owner);
            await ShouldPullAsync(Nodes.Holders[1], registry, image, Owner);

            // A report that takes long goes on after its pull.
            await OutageCluster.EventuallyAsync(() => Task.FromResult(ListDownloads(registry).Count >= 2), () => "both reports arrive");
            ListDownloads(registry).ShouldBe(ManifestsOf(image), ignoreOrder: true, OutageCluster.Describe(node, registry));
        });

    [Fact]
    public Task Pull_from_the_registry_counts() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.OwnTokens });
        var image = registry.Push(Private, await Nodes.BuildAsync(withIndex: true));
        await OutageCluster.HoldAsync(Nodes.Holders[0], image, node);
        var before = ListDownloads(registry);

        await ShouldPullAsync(node, registry, image, Owner);

        ListDownloads(registry).ShouldBe(before, OutageCluster.Describe(node, registry));
    });

    [Theory]
    [InlineData(Route.Direct, Failure.Status429)]
    [InlineData(Route.Direct, Failure.RequestHangs)]
    [InlineData(Route.ContainerdProxy, Failure.Status503)]
    public Task Nodes_serve_a_manifest_whose_report_fails(Route route, Failure failure) => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.OwnTokens, Route = route });
        var image = await HoldUnreportedAsync(registry, node);
        registry.Fault = new Fault(Step.ManifestDownload, failure);

        await ShouldPullAsync(node, registry, image, Owner);

        await OutageCluster.EventuallyAsync(
            () => Task.FromResult(registry.Requests.Any(request => request is { IsForManifest: true, Method: "GET" })),
            () => "the report arrives");
        registry.Fault = null;
        node.Agent.Log.ShouldNotContain($"Registry {registry.Name} does not respond");
    });

    [Fact]
    public Task Refusal_of_the_report_fails_every_pull() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.OwnTokens });
        var image = await HoldUnreportedAsync(registry, node);
        registry.RefusesDownloads = true;

        foreach (var puller in new[] { node, node, Nodes.Holders[1] })
        {
            var pull = await PullAsync(puller, image.ByTag, Owner);

            pull.Error.ShouldNotBeNull(OutageCluster.Describe(puller, registry)).ShouldContain("403 Forbidden");
        }
    });

    [Fact]
    public async Task containerd_reports_a_private_image_if_the_agent_gets_no_secret()
    {
        await Nodes.PrepareAsync(Nodes.Policy ?? Policy.Default);
        await Nodes.RestartAsync("--pull-credentials", "Ignore");

        await OnEachReleaseAsIsAsync(async node =>
        {
            var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.OwnTokens });
            var image = await HoldUnreportedAsync(registry, node);

            await ShouldPullAsync(node, registry, image, Owner);

            ListDownloads(registry).ShouldBe(ManifestsOf(image), OutageCluster.Describe(node, registry));
        });
    }

    private static List<string> ManifestsOf(PushedImage image) =>
        [image.Image.Root.Digest, image.Image.Platforms.Single(built => built.Platform == ImageRecipe.OwnPlatform).Manifest.Digest];

    /// <summary>Returns the digests of the manifests and blobs that the registry has sent.</summary>
    private static List<string> ListDownloads(FakeRegistry registry) =>
    [
        .. registry.Requests.Where(request => request is { Method: "GET", Status: 200 }).Select(request => request.Reference)
            .Where(reference => reference.StartsWith("sha256:", StringComparison.Ordinal)),
    ];

    private async Task<PushedImage> HoldUnreportedAsync(FakeRegistry registry, ClusterNode asker)
    {
        var image = registry.Push(Private, await Nodes.BuildAsync(withIndex: true));
        var archive = Path.Combine(image.Image.Directory, "archive.tar");
        await image.Image.WriteOciArchiveAsync(archive, image.ByTag, Cancelled);
        await Nodes.Holders[0].Containerd.ImportAsync(archive, Cancelled);
        await OutageCluster.WaitAnnouncedAsync(Nodes.Holders[0], [.. image.Image.Blobs.Select(blob => blob.Digest), image.ByTag], asker);
        await OutageCluster.WaitAnnouncedAsync(Nodes.Holders[0], image.Image.Blobs.Select(blob => blob.Digest), Nodes.Holders[1]);
        return image;
    }
}
