using Microsoft.Extensions.Time.Testing;
using Microsoft.Playwright;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.Page;
using Peili.Operator.Mirror.RegistryMirrors;
using Peili.Page.Tests.Support;

namespace Peili.Page.Tests;

/// <summary>The operator's page.</summary>
public sealed class ClusterPageTests(Browser browser)
{
    private const string Shows = "#savings-body .facts; #kinds-list > *";

    [Theory]
    [InlineData(3)]
    [InlineData(500)]
    public async Task It_fits_the_window_in_both_themes_and_loads_nothing_from_elsewhere(int nodes)
    {
        await using var cluster = await StartAsync(nodes);
        foreach (var (theme, width) in new[] { (ColorScheme.Light, 1280), (ColorScheme.Dark, 1280), (ColorScheme.Light, 390), (ColorScheme.Dark, 390) })
        {
            await using var visit = await browser.OpenAsync(cluster.Page, theme, width, Shows);
            await Assertions.Expect(visit["#nodes-map button"]).ToHaveCountAsync(nodes);
            await visit.SeesAsync("#mirrors-list", "Agent rollout");
            await visit.SeesAsync("#image-sets-list", "ErrImagePull: ip-10-40-0-2.eu-north-1.compute.internal: 401 Unauthorized");
            await visit.SeesAsync("#problems-rows", "Watch of the API server failed");
            await visit.SeesAsync("#cold-starts-list", $"Relay tree: {nodes} nodes");

            await visit.PictureAsync($"cluster-{nodes}-{theme.ToString().ToLowerInvariant()}-{width}");

            (await visit.OverflowAsync()).ShouldBe(0);
            (await Legibility.TooLowAsync(visit.Page)).ShouldBeEmpty();
            visit.Faults.ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task A_node_opens_with_its_findings_and_Escape_closes_it()
    {
        await using var cluster = await StartAsync(500);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);
        await visit["#nodes-state"].SelectOptionAsync("trouble");
        await Assertions.Expect(visit["#nodes-map button"]).ToHaveCountAsync(10);
        await visit["#nodes-filter"].FillAsync("0-2.");

        await visit["#nodes-map button"].PressAsync("Enter");
        await visit.SeesAsync("#details[open] #details-body", "/etc/containerd/config.toml:12");
        await visit.SeesAsync("#details-body", "<img src=x");
        await visit.PictureAsync("cluster-500-node");
        await visit.Page.Keyboard.PressAsync("Escape");

        await Assertions.Expect(visit["#details"]).ToBeHiddenAsync();
        (await visit["img"].CountAsync()).ShouldBe(0);
        (await visit.Page.TitleAsync()).ShouldBe("Peili cluster");
        visit.Faults.ShouldBeEmpty();
    }

    [Fact]
    public async Task Outage_of_a_registry_is_shown_for_the_cluster_and_for_a_node()
    {
        var since = DateTimeOffset.UtcNow;
        var outage = new RegistryOutage { Host = "docker.io", Nodes = 1, Since = since, Reason = "RateLimited", Message = "a: 429" };
        var upstream = new UpstreamStatus
        {
            Host = "docker.io",
            State = UpstreamState.Down,
            Since = since,
            Reason = "RateLimited",
            Message = "429",
        };
        var view = ClusterScene.Cluster(1);
        var (mirror, node) = (view.Mirrors.Single(), view.Statuses.Single());
        view = view with
        {
            Mirrors = [mirror with
            {
                Status = mirror.Status! with { Outages = [outage], Conditions = [RegistryOutages.ConditionOf([outage])] },
            }],
            Statuses = [node with { Status = node.Status! with { Upstreams = [upstream] } }],
        };
        await using var cluster = await ClusterScene.StartAsync(() => view);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);

        await visit.SeesAsync("#verdict", "docker.io is down for 1 node since");
        await visit.SeesAsync("#mirrors-list", "RateLimited: a: 429");
        await visit.PictureAsync("cluster-outage");
        await visit["#nodes-map button"].PressAsync("Enter");
        await visit.SeesAsync("#details[open] #details-body", "RateLimited: 429");
        visit.Faults.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("True", "Mirroring", "Working")]
    [InlineData("Unknown", "Unreachable", "Not all nodes mirror")]
    [InlineData("False", "NoPeers", "Not all nodes mirror")]
    public async Task Banner_says_working_only_if_every_node_mirrors(string ready, string reason, string title)
    {
        var view = ClusterScene.Cluster(1);
        var (mirror, node) = (view.Mirrors.Single(), view.Statuses.Single());
        var rolledOut = new Condition { Type = "Ready", Status = "True", Reason = "RolledOut" };
        view = view with
        {
            Mirrors = [mirror with { Status = mirror.Status! with { Conditions = [rolledOut] } }],
            Statuses = [node with { Status = node.Status! with { Conditions = [rolledOut with { Status = ready, Reason = reason }] } }],
        };
        await using var cluster = await ClusterScene.StartAsync(() => view);

        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);

        await visit.SeesAsync("#verdict", title);
    }

    [Fact]
    public async Task What_changes_in_the_cluster_is_seen_at_once()
    {
        var view = new ClusterView([], [], [], [], IsSynced: true);
        await using var cluster = await ClusterScene.StartAsync(() => view);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);
        await visit.SeesAsync("#verdict", "There is no RegistryMirror");
        await visit.PictureAsync("cluster-empty");

        view = ClusterScene.Cluster(3);

        await visit.SeesAsync("#facts", "2 of 3");
        await visit.SeesAsync("#kinds-list", "systemctl restart containerd");
        view = new ClusterView([], [], [], [], IsSynced: false);
        await visit.SeesAsync("#verdict", "The API server does not respond");
        visit.Faults.ShouldBeEmpty();
    }

    [Fact]
    public async Task Share_from_other_nodes_counts_the_bytes_from_upstream()
    {
        const string Share = "20 % of all pulled bytes";
        var view = ClusterScene.Cluster(2);
        long[] fromUpstream = [100, 700];
        var start = new DateTimeOffset(2026, 6, 15, 12, 0, 0, TimeSpan.Zero);
        view = view with
        {
            Statuses = [.. view.Statuses.Zip(fromUpstream, (node, bytes) => node with
            {
                Status = node.Status! with { Bytes = new ByteCounters { Since = start, FromPeers = 100, FromUpstream = bytes } },
            })],
        };
        var savings = new SavingsHistory(() => view, TimeProvider.System);
        savings.Add();
        await using var cluster = await ClusterScene.StartAsync(() => view, savings);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);

        await Assertions.Expect(visit["#facts div:has(dt:text('From other nodes')) dd"]).ToHaveTextAsync($"200 B{Share}");
        await Assertions.Expect(visit["#savings-body .facts dd"].First).ToHaveTextAsync($"200 B{Share}");
        await Assertions.Expect(visit["#savings-body .facts dd"].Last).ToContainTextAsync("800 B");
        await Assertions.Expect(visit["#savings-body p:has-text('Counted since')"]).ToContainTextAsync("2026");
        visit.Faults.ShouldBeEmpty();
    }

    [Fact]
    public async Task Stalled_is_a_warning_only_when_true()
    {
        var view = ClusterScene.Cluster(1);
        await using var cluster = await ClusterScene.StartAsync(() => view);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);
        await Assertions.Expect(visit["#mirrors-list .badge:text('Stalled: False')"]).ToHaveClassAsync("badge good");

        var mirror = view.Mirrors.Single();
        var stalled = mirror.Status!.Conditions.Single(condition => condition.Type == "Stalled") with { Status = "True" };
        view = view with { Mirrors = [mirror with { Status = mirror.Status with { Conditions = [stalled] } }] };

        await Assertions.Expect(visit["#mirrors-list .badge:text('Stalled: True')"]).ToHaveClassAsync("badge warn");
    }

    [Fact]
    public async Task Another_sites_name_and_page_get_nothing()
    {
        await using var cluster = await StartAsync(3);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Get, cluster.Page);
        request.Headers.Host = "rebound.example";

        using var refused = await client.SendAsync(request, TestContext.Current.CancellationToken);
        ((int)refused.StatusCode).ShouldBe(421);
        using var unknown = await client.GetAsync(new Uri(cluster.Page, "node?name=none"), TestContext.Current.CancellationToken);
        ((int)unknown.StatusCode).ShouldBe(404);
    }

    [Fact]
    public void Savings_are_what_counters_went_on_by_in_five_minutes_each()
    {
        var (time, round) = (new FakeTimeProvider(), 1);
        var history = new SavingsHistory(() => ClusterScene.Cluster(1, round), time);

        history.Add();
        for (round = 2; round <= 3; round++)
        {
            time.Advance(TimeSpan.FromMinutes(5));
            history.Add();
        }

        // An agent that was started anew.
        round = 1;
        history.Add();

        var report = history.Read();
        report.FromPeers.ShouldBe(80_000_000);
        report.Buckets.Select(bucket => bucket.Start.Minute).ShouldBe([0, 5, 10]);
        report.Buckets.Select(bucket => bucket.FromPeers).ShouldBe([0, 160_000_000, 240_000_000 + 80_000_000]);
        for (var bucket = 0; bucket < SavingsHistory.MostBuckets; bucket++)
        {
            time.Advance(TimeSpan.FromMinutes(5));
            history.Add();
        }

        history.Read().Buckets.Count.ShouldBe(SavingsHistory.MostBuckets);
    }

    [Fact]
    public void Another_replica_goes_on_with_what_was_added_up_before_it()
    {
        var (time, round) = (new FakeTimeProvider(), 1);
        var before = new SavingsHistory(() => ClusterScene.Cluster(1, round), time);
        before.Add();
        round = 2;
        time.Advance(TimeSpan.FromMinutes(5));
        before.Add();
        var kept = before.Read().Buckets.Select(bucket => bucket.ToLine()).ToArray();

        // Nobody counts for ten minutes.
        time.Advance(TimeSpan.FromMinutes(15));
        var after = new SavingsHistory(() => ClusterScene.Cluster(1, round), time);
        after.Add();
        after.Restore([.. kept.Select(SavingsBucket.Parse).OfType<SavingsBucket>(), new SavingsBucket(time.GetUtcNow().AddHours(1), 1, 1)]);
        round = 3;
        after.Add();

        after.Read().Buckets.Select(bucket => bucket.FromPeers).ShouldBe([0, 160_000_000, 0, 0, 240_000_000]);
        time.Advance(TimeSpan.FromHours(7));
        after.Add();
        after.Read().Buckets.Sum(bucket => bucket.FromPeers).ShouldBe(0);
        SavingsBucket.Parse("2026-01-01T00:00:00Z 5 -5").ShouldBeNull();
        SavingsBucket.Parse("now 5 5").ShouldBeNull();
    }

    [Fact]
    public void First_bytes_of_a_new_agent_are_in_the_chart()
    {
        var time = new FakeTimeProvider();
        var view = ClusterScene.Cluster(1, round: 1);
        var node = view.Statuses.Single();
        view = view with { Statuses = [] };
        var history = new SavingsHistory(() => view, time);
        history.Add();

        time.Advance(TimeSpan.FromSeconds(10));
        view = view with { Statuses = [node with { Status = node.Status! with { Agent = new() { Since = time.GetUtcNow() } } }] };
        history.Add();
        history.Add();

        history.Read().Buckets.Sum(bucket => bucket.FromPeers).ShouldBe(80_000_000);
    }

    [Fact]
    public async Task Inspected_node_is_no_problem_and_earlier_savings_are_not_denied()
    {
        var view = ClusterScene.Cluster(1, round: 1);
        var node = view.Statuses.Single();
        var status = node.Status! with { Conditions = [new() { Type = "Ready", Status = "False", Reason = "HostsNotWritten" }] };
        view = view with { Statuses = [node with { Status = status }] };
        var savings = new SavingsHistory(() => view, TimeProvider.System);
        savings.Add();
        await using var cluster = await ClusterScene.StartAsync(() => view, savings);
        await using var visit = await browser.OpenAsync(cluster.Page, shows: Shows);

        await visit.SeesAsync("#facts", "no problems");
        await visit.SeesAsync("#savings-body", "The chart starts with the next saved bytes.");
    }

    private static Task<ClusterScene> StartAsync(int nodes)
    {
        var (time, round) = (new FakeTimeProvider(), 0);
        var savings = new SavingsHistory(() => ClusterScene.Cluster(nodes, round), time);
        for (; round < 40; round++)
        {
            savings.Add();
            time.Advance(TimeSpan.FromMinutes(5));
        }

        round--;
        var view = ClusterScene.Cluster(nodes, round);
        var told = ColdStartScene.Tell([.. Enumerable.Range(1, nodes).Select(ClusterScene.NameOf)], percent: 62);
        return ClusterScene.StartAsync(() => view, savings, () => told);
    }
}
