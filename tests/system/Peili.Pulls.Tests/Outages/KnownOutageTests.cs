using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>Situations that users of registries and mirrors have reported.</summary>
public sealed class KnownOutageTests(OutageCluster nodes) : OutageTest(nodes)
{
    private static readonly Situation s_hub = new() { Behavior = Behavior.DockerHub };

    [Fact]
    public Task Pull_succeeds_when_HEAD_lacks_digest_or_length() => CompareAsync(
    [
        new() { Behavior = new() { Head = HeadAnswer.NoDigest }, IsHeld = false },
        new() { Behavior = new() { Head = HeadAnswer.NoDigest } },
        new() { Behavior = new() { Head = HeadAnswer.NoLength }, IsHeld = false },
        new() { Behavior = new() { Head = HeadAnswer.NoLength }, IsHeld = false, ByDigest = true },
        new() { Behavior = new() { Head = HeadAnswer.NotAllowed }, IsHeld = false },
    ]);

    /// <summary>k3s writes such a file for a registry on plain HTTP, and a firewall in front of the internet has the same effect.</summary>
    [Theory]
    [InlineData(Transport.PublicCa)]
    [InlineData(Transport.PlainHttp)]
    public Task Registry_decides_in_front_of_a_host_that_never_works(Transport transport)
    {
        var situation = new Situation
        {
            Behavior = new() { Authentication = Authentication.Basic, Transport = transport },
            LastHostFailure = Failure.ConnectionRefused,
        };
        return CompareAsync(
        [
            situation with { Access = Access.PrivateWithoutSecret },
            situation with { Change = Change.Deleted },
            situation with { Access = Access.PrivateWithSecret, Fault = new(Step.Registry, Failure.Status503) },
        ]);
    }

    /// <summary>containerd gives the handshake 10 s and then asks the registry. A holder spares it the waits for blobs.</summary>
    [Fact]
    public Task Registry_decides_behind_a_silent_mirror() => OnEachReleaseAsync(async node =>
    {
        var (registry, mirror) = (Nodes.Internet.Add(Behavior.DockerHub), Nodes.Internet.Add(new Behavior()));
        var old = await Nodes.PushHeldAsync(registry, "team/app", node);
        var moved = registry.Push(old.Repository, (await Nodes.PushHeldAsync(registry, "team/next", node)).Image);
        mirror.Fault = new Fault(Step.Registry, Failure.HandshakeHangs);
        await OutageCluster.WriteHostsAsync(node, registry, $"server = \"{registry.Url}\"\n\n[host.\"{mirror.Url}\"]\n");

        await ShouldPullAsync(node, registry, moved);
        mirror.Fault = null;
    });

    [Fact]
    public Task Nodes_serve_when_the_registry_fails_behind_its_token() => CompareAsync(
    [
        s_hub with { Fault = new(Step.Manifest, Failure.Status429) },
        s_hub with { Fault = new(Step.Manifest, Failure.Status429), ByDigest = true },
        s_hub with { Fault = new(Step.Manifest, Failure.Status503) },
        s_hub with { Fault = new(Step.Token, Failure.Status503) },
    ]);

    /// <summary>The registry checks access before it meets its fault, so it still refuses.</summary>
    [Fact]
    public Task Outage_of_a_public_image_does_not_open_a_private_one() => CompareAsync(
        new[] { Step.Manifest, Step.StoredManifest }.Select(step => s_hub with
        {
            Fault = new(step, Failure.Status429),
            Access = Access.PrivateWithoutSecret,
            History = History.PulledDuringFault,
        }));

    [Fact]
    public Task Nodes_serve_when_the_handshake_fails() => CompareAsync(
        new[] { Failure.HandshakeReset, Failure.HandshakeClosed, Failure.ExpiredCertificate }
            .Select(failure => s_hub with { Fault = new(Step.Registry, failure) }));

    [Fact]
    public Task Nodes_serve_when_a_filter_answers_with_a_web_page() => CompareAsync(
        new[] { Failure.Page200, Failure.Page403, Failure.Page503 }
            .Select(failure => new Situation { Fault = new(Step.Registry, failure) }));

    [Theory]
    [InlineData(Route.DeadIPv6)]
    [InlineData(Route.ContainerdProxy)]
    [InlineData(Route.NoClusterDns)]
    public Task Registry_decides_when_only_containerd_reaches_it(Route route)
    {
        var situation = new Situation { Behavior = Behavior.DockerHub with { Route = route } };
        return CompareAsync(
        [
            situation with { Change = Change.TagMoved },
            situation with { Access = Access.PrivateWithoutSecret },
            situation with { Fault = new(Step.Registry, Failure.ConnectionRefused) },
        ]);
    }

    /// <summary>Each kind of failure, for a private image without its secret.</summary>
    [Fact]
    public async Task Refuse_serves_no_private_image_in_any_outage()
    {
        await Nodes.PrepareAsync(Policy.RefusePrivateImages);
        var faults = Enum.GetValues<Failure>().Select(failure => new Fault(Step.Registry, failure))
            .Concat([new(Step.Token, Failure.Status503), new(Step.Token, Failure.UnknownName), new(Step.Redirect, Failure.Status503)]);

        // Each fault meets containerd 2 and one of the older releases, one by tag and the other by digest.
        var newest = OutageCluster.Releases.Count - 1;
        await Comparison.RunAllAsync(
            Nodes,
            [
                .. faults.SelectMany((fault, index) => new[] { index / 2 % newest, newest }.Select(release => new Situation
                {
                    Release = OutageCluster.Releases[release],
                    Behavior = Behavior.DockerHub with { Redirects = fault.Step == Step.Redirect },
                    Access = Access.PrivateWithoutSecret,
                    Fault = fault,
                    ByDigest = (index + (release / newest)) % 2 == 0,
                })),
            ]);
    }

    [Theory]
    [InlineData(Policy.NeverResolveTags)]
    [InlineData(Policy.AlwaysResolveTags)]
    public Task Table_holds_for_the_other_ways_to_resolve_tags(Policy policy) => CompareAsync(
        [
            s_hub with { Change = Change.TagMoved },
            s_hub with { Access = Access.PrivateWithoutSecret, ByDigest = true },
            s_hub with { Fault = new(Step.Manifest, Failure.Status429) },
            s_hub with { Fault = new(Step.Registry, Failure.Page403), ByDigest = true },
        ],
        policy);
}
