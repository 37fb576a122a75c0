using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Containerd;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.ImageSets;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>What the operator asks and orders of an agent, and that nobody else may.</summary>
[Tier(Tier.E2E)]
public sealed class ControlTests : IDisposable
{
    private const string Held = "registry.test/team/app:1";

    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();
    private readonly Nodes _nodes;

    public ControlTests(Nodes nodes)
    {
        _nodes = nodes;
        var (certificate, key) = _authority.Issue();
        _directory.Write("ca.crt", _authority.Pem);
        _directory.Write("tls.crt", certificate);
        _directory.Write("tls.key", key);
        _directory.Write("keys", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
    }

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task An_agents_certificate_may_not_ask_and_not_order()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Agent);

        foreach (var call in new Func<Task>[]
        {
            () => client.StatusAsync(One(agent), Cancellation),
            () => client.MembersAsync(One(agent), 0, Cancellation),
            () => client.SetNodeAsync(One(agent), new SetNodeRequest { Zone = "z" }, Cancellation),
            () => client.AcquireAsync(One(agent), Cancellation),
            () => client.ReleaseAsync(One(agent), Cancellation),
        })
        {
            (await Should.ThrowAsync<AgentUnreachableException>(call)).Message.ShouldEndWith("with 403");
        }

        File.Exists(Path.Combine(agent.StatePath, "released")).ShouldBeFalse();
    }

    [Fact]
    public async Task An_agent_without_TLS_takes_no_orders_from_anybody()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "one", []);
        var answer = await RawClient.GetAsync(agent.Peer, AgentMethods.Release);
        answer.Status.ShouldBe(403);
    }

    [Fact]
    public async Task Status_tells_of_the_node_its_check_and_what_is_loaded()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        var status = new StatusReply();
        await Eventually.IsTrueAsync(
            async () => (status = await client.StatusAsync(One(agent), Cancellation)).Check is not null, "the first check ends");

        status.NodeName.ShouldBe("one");
        status.NotReady.ShouldBeEmpty();
        status.Check.ContainerdVersion.ShouldNotBeEmpty();
        status.Overlay.Members.ShouldBe(1u);
        status.Overlay.Images.ShouldBeGreaterThan(0u);
        status.RegistryAuth.ShouldBe("none");
        status.Address.ShouldBe($"{agent.Peer}");
        status.Loaded.Authorities.ShouldHaveSingleItem();
        status.Loaded.Keys.ShouldHaveSingleItem();
        status.Loaded.Certificate.Length.ShouldBe(64);
        DateTimeOffset.FromUnixTimeMilliseconds(status.Since).ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddHours(-1));
    }

    [Fact]
    public async Task The_member_table_is_left_out_where_it_is_known_and_comes_again_when_a_zone_changes()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        var first = await client.MembersAsync(One(agent), 0, Cancellation);
        first.Members.ShouldHaveSingleItem().Name.ShouldBe("one");

        // The table changes once more when the first check ends.
        await Eventually.IsTrueAsync(
            async () =>
            {
                first = await client.MembersAsync(One(agent), 0, Cancellation);
                return (await client.MembersAsync(One(agent), first.Hash, Cancellation)).Members.Count == 0;
            },
            "a known table is left out");

        await client.SetNodeAsync(One(agent), new SetNodeRequest { Zone = "rack-7" }, Cancellation);
        var moved = await client.MembersAsync(One(agent), first.Hash, Cancellation);
        moved.Members.ShouldHaveSingleItem().Epoch.ShouldBeGreaterThan(first.Members[0].Epoch);
        (await client.StatusAsync(One(agent), Cancellation)).Zone.ShouldBe("rack-7");
        (await File.ReadAllTextAsync(Path.Combine(agent.StatePath, "overlay.json"), Cancellation)).ShouldContain("rack-7");
    }

    [Fact]
    public async Task A_zone_that_is_none_is_refused()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        foreach (var zone in new[] { new string('z', 64), "a\nb" })
        {
            var call = client.SetNodeAsync(One(agent), new SetNodeRequest { Zone = zone }, Cancellation);
            (await Should.ThrowAsync<AgentUnreachableException>(call)).Message.ShouldEndWith("with 400");
        }
    }

    [Fact]
    public async Task A_call_for_another_node_is_refused_and_one_without_a_name_is_not()
    {
        var hosts = Directory.CreateDirectory(_directory.PathOf("certs.d")).FullName;
        await using var agent = await StartAsync(options => options with { HostsDirectory = hosts });
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = PeerHandshake.ForClient(CredentialsOf(PeerIdentity.Operator), (_, _) => true),
        });
        string[] methods =
        [
            AgentMethods.Status, AgentMethods.Members, AgentMethods.SetNode, AgentMethods.Acquire, AgentMethods.Release,
            AgentMethods.Watch, AgentMethods.Stage, AgentMethods.Pin, AgentMethods.Load,
        ];

        foreach (var method in methods)
        {
            (await PostAsync(method, "two")).ShouldBe(HttpStatusCode.Conflict, method);
        }

        using var client = ClientAs(PeerIdentity.Operator);
        var refusal = await Should.ThrowAsync<AgentUnreachableException>(client.AcquireAsync(new("two", agent.Peer), Cancellation));
        refusal.Message.ShouldStartWith($"the agent at {agent.Peer} belongs to another node, one:");
        (await client.StatusAsync(One(agent), Cancellation)).Released.ShouldBeFalse();

        // As operators before 0.8.0 call.
        (await PostAsync(AgentMethods.Release, node: null)).ShouldBe(HttpStatusCode.OK);
        (await client.StatusAsync(One(agent), Cancellation)).Released.ShouldBeTrue();

        async Task<HttpStatusCode> PostAsync(string method, string? node)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"https://{agent.Peer}{method}");
            request.Content = new ByteArrayContent([]) { Headers = { ContentType = new(AgentMethods.ContentType) } };
            if (node is not null)
            {
                request.Headers.Add(AgentMethods.NodeHeader, node);
            }

            using var response = await http.SendAsync(request, Cancellation);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_lone_agent_joins_through_the_operators_seeds_and_is_known_by_the_address_that_it_is_told()
    {
        // The agent takes it for the address of a NAT. Nothing is sent there, because no peer knows of this agent yet.
        var former = new IPEndPoint(IPAddress.Parse("192.0.2.7"), 0);
        await using var agent = await StartAsync(options => options with { AdvertiseAddress = former });
        await using var other = await TestAgent.StartInOverlayAsync(await _nodes.EmptyAsync(), "two", [], Secure);
        using var client = ClientAs(PeerIdentity.Operator);
        (await client.StatusAsync(One(agent), Cancellation)).NodeAddress.ShouldBe("192.0.2.7");

        await client.SetNodeAsync(One(agent), new SetNodeRequest { Zone = "rack-7", Address = $"{agent.Peer.Address}" }, Cancellation);
        var status = await client.StatusAsync(One(agent), new StatusRequest { Seeds = { "no seed", $"{other.Peer}" } }, Cancellation);

        status.NodeAddress.ShouldBe($"{agent.Peer.Address}");
        status.Address.ShouldBe($"{agent.Peer}");
        await Eventually.IsTrueAsync(
            async () => (await client.MembersAsync(new("two", other.Peer), 0, Cancellation)).Members
                .Any(member => member is { Name: "one", State: "Alive" } && member.Address == $"{agent.Peer}"),
            "the other agent knows the new address");

        // As operators before 0.8.0 call.
        await client.SetNodeAsync(One(agent), new SetNodeRequest(), Cancellation);
        status = await client.StatusAsync(One(agent), Cancellation);
        status.Zone.ShouldBeEmpty();
        status.Address.ShouldBe($"{agent.Peer}");
    }

    [Theory]
    [InlineData("node-1")]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task An_invalid_address_is_refused_with_its_zone(string address)
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);

        var call = client.SetNodeAsync(One(agent), new SetNodeRequest { Zone = "rack-7", Address = address }, Cancellation);

        (await Should.ThrowAsync<AgentUnreachableException>(call)).Message.ShouldEndWith("with 400");
        (await client.StatusAsync(One(agent), Cancellation)).Zone.ShouldBeEmpty();
    }

    [Fact]
    public async Task Release_puts_the_hosts_back_until_Acquire()
    {
        var hosts = Directory.CreateDirectory(_directory.PathOf("certs.d")).FullName;
        var theirs = Path.Combine(Directory.CreateDirectory(Path.Combine(hosts, "registry.test")).FullName, "hosts.toml");
        const string Before = "server = \"https://registry.test\"\n# ours for years\n";
        await File.WriteAllTextAsync(theirs, Before, Cancellation);
        var mirror = new MirrorSettings("https://mirror.test") { CaPem = _authority.Pem };
        await using var agent = await StartAsync(options => options with { HostsDirectory = hosts, Hosts = new HostsWishes { Mirrors = [mirror] } });
        using var client = ClientAs(PeerIdentity.Operator);
        await Eventually.IsTrueAsync(async () => await StateAsync() == "Mirrored", "the hosts are written");
        (await File.ReadAllTextAsync(theirs, Cancellation)).ShouldContain("peili: begin");
        var authorities = Path.Combine(agent.StatePath, "mirrors");
        var authority = Directory.GetFiles(authorities).ShouldHaveSingleItem();
        (await File.ReadAllTextAsync(theirs, Cancellation)).ShouldContain($"ca = [\"{authority}\"]");
        (await File.ReadAllTextAsync(authority, Cancellation)).ShouldBe(_authority.Pem);

        (await client.ReleaseAsync(One(agent), Cancellation)).ShouldBeEmpty();
        (await File.ReadAllTextAsync(theirs, Cancellation)).ShouldBe(Before);
        Directory.GetFileSystemEntries(hosts).ShouldHaveSingleItem();
        Directory.Exists(authorities).ShouldBeFalse();
        (await StateAsync()).ShouldBe("Released");
        await client.ReleaseAsync(One(agent), Cancellation);

        await client.AcquireAsync(One(agent), Cancellation);
        (await StateAsync()).ShouldBe("Mirrored");
        (await File.ReadAllTextAsync(theirs, Cancellation)).ShouldContain("peili: begin");
        (await File.ReadAllTextAsync(authority, Cancellation)).ShouldBe(_authority.Pem);

        async Task<string> StateAsync() => (await client.StatusAsync(One(agent), Cancellation)).Registries.ShouldHaveSingleItem().State;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_handover_the_agent_mirrors_until_it_stops_and_then_restores_only_the_hosts(bool isCancelled)
    {
        var hosts = Directory.CreateDirectory(_directory.PathOf("certs.d")).FullName;
        using var client = ClientAs(PeerIdentity.Operator);
        var wishes = new HostsWishes { Upstream = false };
        await using var agent = await StartAsync(options => options with { HostsDirectory = hosts, Hosts = wishes });

        (await client.ReleaseAsync(One(agent), new ReleaseRequest { HandOver = true }, Cancellation)).ShouldBeEmpty();

        var status = await client.StatusAsync(One(agent), Cancellation);
        (status.HandsOver, status.Released, status.Registries[0].State).ShouldBe((true, false, "Mirrored"));
        if (isCancelled)
        {
            await client.AcquireAsync(One(agent), Cancellation);
        }

        await agent.StopAsync();
        Directory.GetFiles(hosts, "hosts.toml", SearchOption.AllDirectories).Length.ShouldBe(isCancelled ? 1 : 0);
        HostsTarget.IsReleased(agent.StatePath).ShouldBeFalse();
    }

    [Fact]
    public async Task A_change_of_status_raises_the_status_version_in_the_member_table()
    {
        var hosts = Directory.CreateDirectory(_directory.PathOf("certs.d")).FullName;
        await using var agent = await StartAsync(options => options with { HostsDirectory = hosts });
        using var client = ClientAs(PeerIdentity.Operator);
        await Eventually.IsTrueAsync(
            async () => (await client.StatusAsync(One(agent), Cancellation)).Registries[0].State == "Mirrored", "the hosts are written");
        var before = (await client.MembersAsync(One(agent), 0, Cancellation)).Members[0].StatusVersion;
        await client.ReleaseAsync(One(agent), Cancellation);
        await Eventually.IsTrueAsync(
            async () => (await client.MembersAsync(One(agent), 0, Cancellation)).Members[0].StatusVersion > before,
            "the change is told of");
    }

    [Fact]
    public async Task Outage_of_a_registry_is_announced_and_in_the_status()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        var before = (await client.MembersAsync(One(agent), 0, Cancellation)).Members[0].StatusVersion;
        var closed = $"{FreePort.Find()}";

        await agent.Services.GetRequiredService<RegistryHealth>().IsUpAsync(closed, null, Cancellation);

        await Eventually.IsTrueAsync(
            async () => (await client.StatusAsync(One(agent), Cancellation))
                .Upstreams is [{ Down: true, Reason: "Unreachable" }], "it is down");
        await Eventually.IsTrueAsync(
            async () => (await client.MembersAsync(One(agent), 0, Cancellation)).Members[0].StatusVersion > before, "it is announced");
        var report = (await agent.ReadStatusAsync()).Upstreams.ShouldHaveSingleItem();
        (report.Registry, report.IsUp).ShouldBe((closed, false));
        report.Message.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task The_inventory_is_sent_on_request_and_agrees_with_the_report_on_a_whole_list()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        (await client.StatusAsync(One(agent), Cancellation)).Inventory.ShouldBeNull();

        var inventory = (await client.StatusAsync(One(agent), new StatusRequest { WantsInventory = true }, Cancellation)).Inventory;
        var held = inventory.Images.Single(image => image.Name == Held);
        held.Digest.ShouldBe($"{_nodes.Image.Target}");
        var again = new StatusRequest { WantsInventory = true, KnownInventory = inventory.Version };
        (await client.StatusAsync(One(agent), again, Cancellation)).Inventory.ShouldBe(new Inventory { Version = inventory.Version });

        // As operators before 0.5.0 ask.
        await client.WatchAsync(One(agent), new WatchRequest { Version = 1, Images = { "absent:1", Held } }, Cancellation);
        var whole = await client.StatusAsync(One(agent), Cancellation);
        whole.Watched.ShouldBe(1ul);
        Convert.ToHexStringLower(whole.WatchedDigests.Span).ShouldBe(new string('0', 64) + held.Digest["sha256:".Length..]);
        whole.WatchedSizes.ShouldBe([0, _nodes.Image.Blobs.Values.Sum(blob => blob.Length)]);
        (held.Size, held.Layers).ShouldBe((whole.WatchedSizes[1], whole.WatchedLayers[1]));
    }

    [Fact]
    public async Task A_partial_list_is_confirmed_in_the_status_but_not_announced()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);

        await client.WatchAsync(One(agent), new WatchRequest { Version = 2, Partial = true, Images = { Held } }, Cancellation);

        var status = await client.StatusAsync(One(agent), Cancellation);
        (status.Watched, status.WatchedDigests.Length).ShouldBe((2ul, 0));
        agent.Services.GetRequiredService<NodeStatus>().ReadEssentials().Watched.ShouldBe(0ul);
    }

    [Fact]
    public async Task A_new_image_is_announced_once_and_only_while_the_inventory_is_wanted()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "one", []);
        var watcher = agent.Services.GetRequiredService<ImageStoreWatcher>();

        // The agent's own loop would take the announcements of its own report.
        var report = new InventoryReport(watcher, agent.Services.GetRequiredService<HeldImages>());
        report.Answer(new StatusRequest { WantsInventory = true })!.Images.ShouldBeEmpty();
        report.Answer(new StatusRequest()).ShouldBeNull();
        report.TryAnnounce().ShouldBeFalse();

        await ImportAsync(_nodes.Image, Held);
        report.TryAnnounce().ShouldBeTrue();
        report.TryAnnounce().ShouldBeFalse();

        report.Answer(new StatusRequest { WantsInventory = false }).ShouldBeNull();
        await ImportAsync(_nodes.Refused, "refused.test/team/app:1");
        report.TryAnnounce().ShouldBeFalse();

        async Task ImportAsync(TestImage image, string name)
        {
            await containerd.ImportAsync(image);
            await Eventually.IsTrueAsync(
                () => watcher.Current is { } snapshot && image.Blobs.Keys.All(blob => snapshot.ImagesOf(blob).Contains(name)),
                "the agent has listed the image");
        }
    }

    [Fact]
    public async Task A_not_found_for_an_unwatched_image_is_reported_only_while_the_inventory_is_wanted()
    {
        await using var agent = await StartAsync();
        using var client = ClientAs(PeerIdentity.Operator);
        var kept = agent.Services.GetRequiredService<KeptImages>();
        await client.WatchAsync(One(agent), new WatchRequest { Version = 1, Images = { "redis:7" } }, Cancellation);
        kept.ReportNotFound(ContentRequest.Parse("docker.io/library/redis:7")!);
        kept.ReportNotFound(ContentRequest.Parse("registry.test/before:1")!);

        await client.StatusAsync(One(agent), new StatusRequest { WantsInventory = true }, Cancellation);
        kept.ReportNotFound(ContentRequest.Parse("registry.test/after:1")!);

        (await client.StatusAsync(One(agent), Cancellation)).NotFound.ShouldBe(["redis:7", "registry.test/after:1"]);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static AgentEndpoint One(TestAgent agent) => new("one", agent.Peer);

    private async Task<TestAgent> StartAsync(Func<AgentOptions, AgentOptions>? change = null) =>
        await TestAgent.StartInOverlayAsync(await _nodes.HoldingAsync(), "one", [], options => (change ?? (same => same))(Secure(options)));

    private AgentOptions Secure(AgentOptions options) => options with
    {
        Tls = new TlsFiles(_directory.PathOf("ca.crt"), _directory.PathOf("tls.crt"), _directory.PathOf("tls.key")),
        ClusterKeyFile = _directory.PathOf("keys"),
    };

    private PeerCredentials CredentialsOf(string identity)
    {
        var (certificate, key) = _authority.Issue(identity);
        return PeerCredentials.Parse(_authority.Pem, certificate, key);
    }

    private AgentClient ClientAs(string identity)
    {
        var credentials = CredentialsOf(identity);
        return new AgentClient(() => credentials, TimeProvider.System, TimeSpan.FromSeconds(30));
    }
}
