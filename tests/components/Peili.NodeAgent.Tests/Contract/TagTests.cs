using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>Who tells containerd what a name means (<c>--resolve-tags</c>), with an upstream registry on a bare socket that hosts.toml names.</summary>
public sealed class TagTests(Nodes nodes)
{
    private const string Tag = "/v2/team/app/manifests/1?ns=registry.test";

    private string Digest => $"/v2/team/app/manifests/{nodes.Image.Target}?ns=registry.test";

    [Theory]
    [InlineData(200)]
    [InlineData(401)]
    [InlineData(403)]
    [InlineData(404)]
    public async Task While_upstream_answers_it_alone_says_what_a_name_means_from_the_first_question_on(int status)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(status));
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(404);
        (await AskAsync(agent, Digest)).ShouldBe(404);

        // Whatever a pull fetches when that is settled it fetches by digest.
        (await RawClient.GetAsync(agent.Registry, Digest)).Status.ShouldBe(200);
        (await RawClient.GetAsync(agent.Peer, Tag)).Status.ShouldBe(200);
    }

    [Theory]
    [InlineData(429)]
    [InlineData(500)]
    [InlineData(503)]
    public async Task While_upstream_is_overloaded_the_cluster_says_it(int status)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(status));
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(200);
        (await AskAsync(agent, Digest)).ShouldBe(200);
    }

    /// <summary>Otherwise one broken image would open all private images to pods without a pull secret.</summary>
    [Fact]
    public async Task While_upstream_fails_for_one_image_it_still_decides_about_the_others()
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(exchange.Request.Target.StartsWith("/v2/team/app/", StringComparison.Ordinal) ? 500 : 401));
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(200);
        (await AskAsync(agent, "/v2/team/multi/manifests/1?ns=registry.test")).ShouldBe(404);
        (await AskAsync(agent, $"/v2/team/multi/manifests/{nodes.Index.Target}?ns=registry.test")).ShouldBe(404);
    }

    [Fact]
    public async Task While_nobody_listens_the_cluster_says_it_and_no_longer()
    {
        var refuses = true;
        await using var upstream = new FakePeer(exchange =>
        {
            if (!Volatile.Read(ref refuses))
            {
                return exchange.SendEmptyAsync(401);
            }

            exchange.Reset();
            return Task.CompletedTask;
        });
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(200);
        (await AskAsync(agent, Digest)).ShouldBe(200);
        Volatile.Write(ref refuses, false);
        await Eventually.IsTrueAsync(async () => await AskAsync(agent, Tag) == 404, "the tag is left to it");
        (await AskAsync(agent, Digest)).ShouldBe(404);
    }

    [Fact]
    public async Task Never_leaves_tags_to_upstream_even_when_it_is_down_and_still_serves_them_to_peers()
    {
        using var hosts = Hosts(await FakePeer.RefusingAsync());
        await using var agent = await StartAsync(TagResolution.Never, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(404);
        (await AskAsync(agent, Digest)).ShouldBe(200);
        (await RawClient.GetAsync(agent.Peer, Tag)).Status.ShouldBe(200);
    }

    /// <summary><c>--private-images Refuse</c>: no node can tell which images need credentials, but somebody may say which do not.</summary>
    [Theory]
    [InlineData(404)]
    [InlineData(404, "docker.io", "registry.test/te", "registry.test/team/app/more", "registry.test:5000")]
    [InlineData(200, "docker.io", "registry.test/team/app")]
    [InlineData(200, "registry.test/team")]
    [InlineData(200, "Registry.test")]
    public async Task While_upstream_is_down_a_private_image_may_be_refused(int expected, params string[] publicImages)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(503));
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts, options => options with { PrivateImages = PrivateImages.Refuse, PublicImages = publicImages });

        (await AskAsync(agent, Tag)).ShouldBe(expected);
        (await AskAsync(agent, Digest)).ShouldBe(expected);

        // A pull that the registry has allowed goes on.
        (await RawClient.GetAsync(agent.Registry, Digest)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Always_asks_no_registry()
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(200));
        using var hosts = Hosts(upstream.Address);
        await using var agent = await StartAsync(TagResolution.Always, hosts);

        (await AskAsync(agent, Tag)).ShouldBe(200);
        (await AskAsync(agent, Digest)).ShouldBe(200);
        (upstream.Requests.Count + upstream.Probes).ShouldBe(0);
    }

    [Fact]
    public async Task A_host_that_only_a_request_names_is_never_asked()
    {
        await using var stranger = new FakePeer(exchange => exchange.SendEmptyAsync(200));
        using var hosts = new TestDirectory();
        await using var agent = await StartAsync(TagResolution.WhenUpstreamDown, hosts);

        (await AskAsync(agent, $"/v2/team/app/manifests/1?ns={stranger.Address}")).ShouldBe(404);
        (await AskAsync(agent, $"/v2/team/app/manifests/{nodes.Image.Target}?ns={stranger.Address}")).ShouldBe(404);
        (stranger.Requests.Count + stranger.Probes).ShouldBe(0);
    }

    /// <summary>A tracker may reach other holders than the node that pulls, so only a large cluster has it choose.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tag_resolves_to_an_image_that_this_node_can_get(bool isLargeCluster)
    {
        using var hosts = Hosts(await FakePeer.RefusingAsync());
        var unreachable = new UnreachableHolder();

        // The repository is public. The grant of the imported image alone would not open the tag's newest version.
        await using var agent = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(),
            "tracker",
            [],
            options => WithHosts(options, TagResolution.WhenUpstreamDown, hosts) with { PublicImages = ["registry.test/team"] },
            services => (isLargeCluster ? services.AddMadeUpMembers() : services)
                .AddSingleton(provider => ActivatorUtilities.CreateInstance<TagArbiter>(provider, unreachable)));
        var overlay = agent.Services.GetRequiredService<ClusterOverlay>();
        await Eventually.IsTrueAsync(() => overlay.Node?.GetTrackers(default) is ["tracker"], "the agent is a tracker");

        var answer = await RawClient.GetAsync(agent.Registry, Tag);

        (unreachable.WasAsked, answer.Status).ShouldBe((isLargeCluster, 200));
        answer.Body.ToArray().ShouldBe(nodes.Image.Blobs[nodes.Image.Target]);
    }

    /// <summary>The agent reads the folder, and leaves it alone.</summary>
    private static AgentOptions WithHosts(AgentOptions options, TagResolution resolveTags, TestDirectory hosts)
    {
        HostsTarget.SetReleased(options.StatePath, released: true);
        return options with { ResolveTags = resolveTags, HostsDirectory = hosts.Path };
    }

    private static TestDirectory Hosts(IPEndPoint upstream)
    {
        var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("registry.test"));
        hosts.Write("registry.test/hosts.toml", $"server = \"http://{upstream}\"\n\n[host]\n");
        return hosts;
    }

    private async Task<TestAgent> StartAsync(TagResolution resolveTags, TestDirectory hosts, Func<AgentOptions, AgentOptions>? change = null) => await TestAgent.StartAsync(
        await nodes.HoldingAsync(),
        [],
        options =>
        {
            options = WithHosts(options, resolveTags, hosts);
            return change?.Invoke(options) ?? options;
        });

    /// <summary>The question that containerd begins a pull with.</summary>
    private static async Task<int> AskAsync(TestAgent agent, string target)
    {
        using var client = await RawClient.ConnectAsync(agent.Registry);
        await client.SendAsync("HEAD", target);
        return (await client.ReadHeadAsync()).Status;
    }

    /// <summary>A fake that gives a tracker the newest version of every tag, with a digest that no node has.</summary>
    private sealed class UnreachableHolder : ITagHolders
    {
        private static readonly TagVersion s_newest = new(Oci.Digest.Of(new byte[32]), ImageCompleteness.Complete, DateTimeOffset.MaxValue);

        public bool WasAsked { get; private set; }

        public Task<(bool HasAnswered, TagVersion? Version)> AskAsync(
            TagQuestion question, Peer holder, CancellationToken cancellationToken) => Task.FromResult<(bool, TagVersion?)>((false, null));

        public Task<TagVersion?> ReadOwnAsync(TagQuestion question)
        {
            WasAsked = true;
            return Task.FromResult<TagVersion?>(s_newest);
        }
    }
}
