using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.Overlay;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>When a pull that the nodes serve is reported to its registry.</summary>
public sealed class PullReportTests
{
    private const string Url = "https://registry.test";

    [Theory]
    [InlineData(null, true)]
    [InlineData(0, false)]
    [InlineData(359, false)]
    [InlineData(360, true)]
    public Task Pull_is_reported_if_its_holder_knows_none_of_the_last_six_hours(int? minutes, bool isReported) =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            using var holders = new FakeHolders();
            var reports = CreateReports(scene, node, holders);
            var manifest = await ResolveAsync(node);
            scene.Last.Requests.Clear();

            await DownloadAsync(reports, manifest, minutes * TimeSpan.FromMinutes(1));

            scene.Last.Requests.Count.ShouldBe(isReported ? 1 : 0);
            holders.Steps.ShouldBe(isReported ? ["1 Seen", "2 Seen"] : []);
        });

    [Fact]
    public Task Time_of_a_holder_keeps_its_age() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        using var holders = new FakeHolders();
        var reports = CreateReports(scene, node, holders);
        var manifest = await ResolveAsync(node);
        await DownloadAsync(reports, manifest, TimeSpan.FromHours(5));

        await scene.Clock.DelayAsync(TimeSpan.FromMinutes(59));
        reports.MayBeDue(manifest).ShouldBeFalse();
        await scene.Clock.DelayAsync(TimeSpan.FromMinutes(2));
        reports.MayBeDue(manifest).ShouldBeTrue();
    });

    [Fact]
    public Task Report_that_fails_costs_one_request_and_is_due_again_after_five_minutes() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            using var holders = new FakeHolders();
            var reports = CreateReports(scene, node, holders);
            var manifest = await ResolveAsync(node);
            scene.Last.AnonymousFailure = 429;
            scene.Last.Requests.Clear();

            await DownloadAsync(reports, manifest, holdersAge: null);

            scene.Last.Requests.ShouldHaveSingleItem();
            node.Probes.ShouldBe(0);
            holders.Steps.ShouldBeEmpty();
            reports.MayBeDue(manifest).ShouldBeFalse();
            await scene.Clock.DelayAsync(TimeSpan.FromMinutes(5));
            reports.MayBeDue(manifest).ShouldBeTrue();
        });

    [Theory]
    [InlineData("docker.io", false)]
    [InlineData("Registry-1.docker.io:443", false)]
    [InlineData("docker.io.corp.test", true)]
    public Task Docker_Hub_gets_no_report(string registry, bool isDue) => new ResolutionScene(Url).RunAsync((scene, node, _) =>
    {
        using var holders = new FakeHolders();
        node.Services.GetRequiredService<KnownRegistries>().Add(registry);
        var manifest = ContentRequest.Parse($"{ResolutionScene.Registry}/team/app@{ScriptedHost.DigestOf(1)}")!;

        CreateReports(scene, node, holders).MayBeDue(manifest with { Registry = registry }).ShouldBe(isDue);
        return Task.CompletedTask;
    });

    private static async Task<ContentRequest> ResolveAsync(ResolvingNode node) =>
        (await node.PullAsync("team/app")).Content.At(ScriptedHost.DigestOf(1));

    private static async Task DownloadAsync(PullReports reports, ContentRequest manifest, TimeSpan? holdersAge)
    {
        var request = new MirrorRequest(new DefaultHttpContext(), Listener.Registry, manifest, Range: null, Asked: 0);
        (await reports.Attach(request, PullCredentials.None).ApproveAsync!(holdersAge)).ShouldBeTrue();
    }

    private static PullReports CreateReports(ResolutionScene scene, ResolvingNode node, FakeHolders holders)
    {
        var health = new PeerHealth(holders, scene.Clock, NullLogger<PeerHealth>.Instance);
        var slow = new SlowParents(scene.Clock, NullLogger<SlowParents>.Instance);
        var peers = new PeerOpener(
            new PeerClient(holders), holders, health, slow, statistics: null!, scene.Clock, NullLogger<PeerOpener>.Instance);
        var challenge = ActivatorUtilities.CreateInstance<CredentialChallenge>(node.Services);
        return ActivatorUtilities.CreateInstance<PullReports>(node.Services, new LastPulls(scene.Clock), challenge, peers);
    }

    /// <summary>Two holders that only record what each was told of a report.</summary>
    private sealed class FakeHolders : HttpMessageHandler, IPeerLocator
    {
        public List<string> Steps { get; } = [];

        public ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken) =>
            new(new HolderLookup([new Peer("a", new(IPAddress.Loopback, 1)), new Peer("b", new(IPAddress.Loopback, 2))], IsConclusive: true));

        public bool Avoid(Peer peer) => false;

        public RoundTripTime RoundTripOf(Peer peer) => default;

        public bool IsInOtherZone(Peer peer) => false;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Steps.Add($"{request.RequestUri!.Port} {request.Headers.GetValues(LastPullHeader.Name).Single()}");
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
        }
    }
}
