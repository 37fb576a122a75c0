using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>The cost of probes, counted at the registry and in containerd.</summary>
public sealed class ProbeTests(OutageCluster nodes) : OutageTest(nodes)
{
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Pulls_that_queue_for_download_slots_check_each_manifest_once()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V2_1);
        var registry = Nodes.Internet.Add(new Behavior());
        var images = await Task.WhenAll(Enumerable.Range(0, 7).Select(async index =>
        {
            var image = registry.Push($"team/app{index}", await Nodes.BuildAsync(withIndex: true));
            await OutageCluster.HoldAsync(Nodes.Holders[0], image, node);
            return image;
        }));

        // Longer than the second in which a healthy host responds.
        registry.ManifestDelay = TimeSpan.FromSeconds(1.2);

        await Task.WhenAll(images.Select(image => ShouldPullAsync(node, registry, image)));

        var heads = RequestsOf(node, registry).Where(request => request.Method == "HEAD").ToList();
        var probes = images.SelectMany(image => image.Image.Platforms)
            .Select(platform => heads.Count(head => head.Path.Contains(platform.Manifest.Digest, StringComparison.Ordinal)));
        probes.Max().ShouldBe(1, OutageCluster.Describe(node, registry));
    }

    /// <summary>
    /// A registry without TLS needs probes. On containerd 1.7 each pull has its own download slots, so all of them reach their blobs.
    /// </summary>
    [Fact]
    public async Task Burst_of_new_images_is_not_probed_during_the_downloads_and_gets_its_grants_afterwards()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V1_7);
        var registry = Nodes.Internet.Add(new Behavior { Transport = Transport.PlainHttp });
        await OutageCluster.WriteHostsAsync(node, registry, $"server = \"{registry.Url}\"\n[host]\n");
        var images = await Task.WhenAll(
            Enumerable.Range(10, 12).Select(async index => registry.Push($"team/app{index}", await Nodes.BuildAsync())));
        var allHaveStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        registry.ManifestGate = allHaveStarted.Task;
        registry.Fault = new Fault(Step.Blob, Failure.RequestHangs);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        Task pulls = Task.WhenAll(images.Select(image => node.Containerd.PullAsync(image.ByTag, OutageCluster.Patience, ending.Token)));
        try
        {
            await WaitForEachImageAsync("HEAD", "manifests");
            allHaveStarted.SetResult();
            await WaitForEachImageAsync("GET", "blobs");

            var byTag = Count("HEAD", "/manifests/") - Count("HEAD", "/manifests/sha256");
            byTag.ShouldBe(images.Length, OutageCluster.Describe(node, registry));
        }
        finally
        {
            await ending.CancelAsync();
            await pulls.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            registry.Fault = null;
        }

        await Task.WhenAll(images.Select(image => ShouldPullAsync(node, registry, image)));
        await Task.WhenAll(images.Select(image => OutageCluster.WaitForGrantAsync(node, image, "Everybody")));
        OutageCluster.RemoveHosts(node, registry);

        Task WaitForEachImageAsync(string method, string kind) => OutageCluster.EventuallyAsync(
            () => Task.FromResult(images.All(image => Count(method, $"{image.Repository}/{kind}/") > 0)),
            () => OutageCluster.Describe(node, registry));

        int Count(string method, string path) =>
            RequestsOf(node, registry).Count(request => request.Method == method && request.Path.Contains(path, StringComparison.Ordinal));
    }

    /// <summary>From 2.1 on, all pulls share three download slots. Three downloads that hang take them all.</summary>
    [Fact]
    public async Task Healthy_registry_counts_as_up_while_all_download_slots_are_taken()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V2_1);

        // The status lists only 16 registries, and this agent has seen those of all earlier tests.
        await node.Agent.StopAsync(Cancelled);
        await node.Agent.StartAsync(node.Agent.Options, Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        var hanging = Nodes.Internet.Add(new Behavior());
        var healthy = Nodes.Internet.Add(new Behavior { Route = Route.ContainerdProxy });
        var held = await Nodes.PushHeldAsync(healthy, "team/held", node);
        hanging.Fault = new Fault(Step.Blob, Failure.RequestHangs);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        List<Task> pulls = [];
        try
        {
            for (var index = 0; index < 3; index++)
            {
                var image = hanging.Push($"team/app{index}", await Nodes.BuildAsync());
                pulls.Add(node.Containerd.PullAsync(image.ByTag, OutageCluster.Patience, ending.Token));
            }

            await OutageCluster.EventuallyAsync(
                () => Task.FromResult(RequestsOf(node, hanging).Count(request => request is { Method: "GET", IsForManifest: false }) >= 3),
                () => OutageCluster.Describe(node, hanging));
            pulls.Add(node.Containerd.PullAsync(held.ByTag, OutageCluster.Patience, ending.Token));

            bool[] states = [];
            await OutageCluster.EventuallyAsync(
                async () => (states = await ReadStatesAsync(node, healthy)).Length > 0, () => OutageCluster.Describe(node, healthy));
            states.ShouldBe([true], OutageCluster.Describe(node, healthy));
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(pulls)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            hanging.Fault = null;
        }
    }

    [Fact]
    public Task Failed_registry_is_probed_with_backoff_and_decides_again_after_ten_seconds() => OnEachReleaseAsync(node => Task.WhenAll(
        new[] { Failure.RequestReset, Failure.Status503, Failure.RequestHangs, Failure.BlackHole }.Select(async failure =>
        {
            var registry = Nodes.Internet.Add(new Behavior());
            var first = await Nodes.PushHeldAsync(registry, "team/a", node);
            var second = await Nodes.PushHeldAsync(registry, "team/b", node);
            registry.Fault = new Fault(Step.Registry, failure);
            var started = Stopwatch.GetTimestamp();
            await ShouldPullAsync(node, registry, first);

            // containerd 2 repeats a request after 503, but not after a reset: there each request is one probe.
            if (failure == Failure.RequestReset)
            {
                // No pull asks for these probes. One may be the daily check of a grant; backoff puts three others at 1, 3 and 7 s.
                var expected = CountProbes(node, registry) + 4;
                await OutageCluster.EventuallyAsync(
                    () => Task.FromResult(CountProbes(node, registry) >= expected),
                    () => $"{expected} probes\n{OutageCluster.Describe(node, registry)}");
                Stopwatch.GetElapsedTime(started).TotalSeconds.ShouldBeGreaterThan(6, OutageCluster.Describe(node, registry));
            }

            var moved = registry.Push(second.Repository, await Nodes.BuildAsync());
            registry.Fault = null;
            await Task.Delay(Recovery, Cancelled);

            await ShouldPullAsync(node, registry, moved);
        })));

    [Fact]
    public async Task Busy_holder_is_waited_for_when_a_digest_is_pulled_in_an_outage()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V2_1);
        var holder = Nodes.Holders[0];
        var registry = Nodes.Internet.Add(new Behavior());
        var image = registry.Push("team/app", await Nodes.BuildAsync());
        await OutageCluster.HoldAsync(holder, image, node);
        registry.Fault = new Fault(Step.Registry, Failure.ConnectionRefused);

        holder.Agent.Pause();
        var pull = PullAsync(node, $"{registry.Name}/{image.Repository}@{image.Image.Root.Digest}");
        try
        {
            // Longer than the second that a holder gets at each of the two hosts.
            await Task.Delay(TimeSpan.FromSeconds(3.5), Cancelled);
        }
        finally
        {
            holder.Agent.Resume();
        }

        (await pull).Error.ShouldBeNull(OutageCluster.Describe(node, registry));
    }

    [Fact]
    public Task Slow_registry_still_decides() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var old = await Nodes.PushHeldAsync(registry, "team/app", node);
        var moved = registry.Push(old.Repository, await Nodes.BuildAsync());

        // Longer than the 3 s that a silent registry gets.
        registry.ManifestDelay = TimeSpan.FromSeconds(3.5);

        await ShouldPullAsync(node, registry, moved);
    });

    [Fact]
    public Task Pull_with_credentials_is_not_affected_by_the_limit_for_anonymous_clients() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var old = await Nodes.PushHeldAsync(registry, "team/app", node);
        var moved = registry.Push(old.Repository, await Nodes.BuildAsync());
        registry.LimitsAnonymousClients = true;

        await ShouldPullAsync(node, registry, old);
        await ShouldPullAsync(node, registry, moved, FakeRegistry.Owner);
        (await PullAsync(node, old.ByTag, new(FakeRegistry.Owner.UserName, "wrong"))).Succeeded.ShouldBeFalse();
    });

    /// <summary>containerd drops the header when it follows the probe's redirect.</summary>
    [Fact]
    public Task Credentials_in_hosts_toml_count_against_the_limit_for_anonymous_clients() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var old = await Nodes.PushHeldAsync(registry, "team/app", node);
        var moved = registry.Push(old.Repository, await Nodes.BuildAsync());
        var hosts = $"server = \"{registry.Url}\"\n[header]\nAuthorization = \"Bearer owner\"\n[host]\n";
        await OutageCluster.WriteHostsAsync(node, registry, hosts);
        registry.LimitsAnonymousClients = true;

        await ShouldPullAsync(node, registry, moved);

        OutageCluster.RemoveHosts(node, registry);
    });

    /// <summary>These answers make a probe look like the beginning of a real pull, or make the agent cancel it.</summary>
    [Fact]
    public Task Probe_leaves_no_image_ingest_or_lease() => OnEachReleaseAsync(async node =>
    {
        var before = await ListLeftoversAsync(node);
        var pulled = await Task.WhenAll(new Failure?[] { null, Failure.Page200, Failure.RequestHangs }.Select(async failure =>
        {
            // Only containerd reaches the healthy one, so that it is probed too.
            var registry = Nodes.Internet.Add(new Behavior { Route = failure is null ? Route.ContainerdProxy : Route.Direct });
            var image = await Nodes.PushHeldAsync(registry, "team/app", node);
            registry.AnswersEveryReference = failure is null;
            registry.Fault = failure is { } kind ? new Fault(Step.Registry, kind) : null;
            await ShouldPullAsync(node, registry, image);
            registry.Fault = null;
            return new[] { image.ByTag, image.ByDigest, Comparison.IdOf(image.Image) };
        }));

        string[] left = [];
        await OutageCluster.EventuallyAsync(
            async () => (left = [.. (await ListLeftoversAsync(node)).Except(before).Except(pulled.SelectMany(names => names))]).Length == 0,
            () => $"these are gone: {string.Join(", ", left)}");
    });

    private static async Task<bool[]> ReadStatesAsync(ClusterNode node, FakeRegistry registry) =>
    [
        .. (await node.Agent.ReadAsync("/status", Cancelled)).GetProperty("upstreams").EnumerateArray()
            .Where(upstream => upstream.GetProperty("registry").GetString() == registry.Name)
            .Select(upstream => upstream.GetProperty("isUp").GetBoolean()),
    ];

    private static SeenRequest[] RequestsOf(ClusterNode node, FakeRegistry registry) =>
        [.. registry.Requests.Where(request => request.Client.Equals(node.Machine.Address))];

    /// <summary>
    /// Counts the probes of a registry without tokens, while no pull reaches it. One probe may consist of
    /// several kinds of requests, by containerd and by the agent, so the most frequent kind counts.
    /// </summary>
    private static int CountProbes(ClusterNode node, FakeRegistry registry) => RequestsOf(node, registry)
        .Where(request => request is { IsFromContainerd: false } or { Method: "HEAD" })
        .Where(request => !request.Path.Contains("peili-probe/other", StringComparison.Ordinal))
        .CountBy(request => (request.IsFromContainerd, request.IsForManifest, IsBase: request.Path == "/v2/"))
        .Select(kind => kind.Value).DefaultIfEmpty().Max();

    private static async Task<string[]> ListLeftoversAsync(ClusterNode node)
    {
        var images = (await node.Containerd.RunCtrAsync(["images", "list", "--quiet"], Cancelled)).OutputOrThrow("ctr images list");
        var leases = (await node.Containerd.RunCtrAsync(["leases", "list", "--quiet"], Cancelled)).OutputOrThrow("ctr leases list");
        return
        [
            .. images.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            .. leases.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(lease => $"lease {lease}"),
            .. node.Containerd.Content.ReadIngests().Select(ingest => $"ingest {ingest.Reference}"),
        ];
    }
}
