using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>Clients that name the registry in the path, with an upstream registry on a bare socket that hosts.toml names.</summary>
public sealed class NamedPullTests(Nodes nodes)
{
    private const string Tag = "/v2/registry.test/team/app/manifests/1";

    private const string Elsewhere = "sha256:00000000000000000000000000000000000000000000000000000000000000ab";

    private string Digest => $"/v2/registry.test/team/app/manifests/{nodes.Image.Target}";

    private (string, string) Current => ("Docker-Content-Digest", $"{nodes.Image.Target}");

    [Fact]
    public async Task A_tag_is_what_the_registry_says_and_its_content_comes_from_the_cluster()
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(200, Current));

        (await AskAsync(upstream.Address, Tag)).ShouldBe(200);

        upstream.Requests.ShouldAllBe(request => request.Method == "HEAD" && request.Target.StartsWith("/v2/team/app/manifests/1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_tag_that_moved_to_what_no_node_holds_is_not_the_old_image()
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(200, ("Docker-Content-Digest", Elsewhere)));

        (await AskAsync(upstream.Address, Tag)).ShouldBe(404);
    }

    [Theory]
    [InlineData(404, 404)]
    [InlineData(403, 403)]
    [InlineData(401, 403)]
    [InlineData(200, 404)]
    [InlineData(302, 404)]
    [InlineData(429, 200)]
    [InlineData(503, 200)]
    public async Task What_the_registry_refuses_is_refused_and_while_it_is_down_the_cluster_answers(int status, int expected)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(status));

        (await AskAsync(upstream.Address, Tag)).ShouldBe(expected);

        // A digest needs nobody's word: who has the registry secret reads the whole store.
        (await AskAsync(upstream.Address, Digest)).ShouldBe(200);
    }

    [Fact]
    public async Task A_token_for_everybody_is_fetched_from_the_registry_itself()
    {
        var address = "";
        await using var upstream = new FakePeer(async exchange =>
        {
            if (exchange.Request.Target == "/token?any=1&service=a%20b&scope=repository%3Ateam%2Fapp%3Apull")
            {
                var token = """{"token":"","access_token":"public"}""";
                await exchange.SendHeadAsync(200, ("Content-Length", $"{token.Length}"));
                await exchange.SendAsync(Encoding.ASCII.GetBytes(token));
                return;
            }

            await (exchange.Request.Authorization == "Bearer public" ? exchange.SendEmptyAsync(200, Current) : exchange.SendEmptyAsync(401, ("WWW-Authenticate", $"Bearer realm=\"http://{address}/token?any=1\",service=\"a b\",scope=\"repository:team/app:pull\"")));
        });
        address = $"{upstream.Address}";

        (await AskAsync(upstream.Address, Tag)).ShouldBe(200);
    }

    /// <summary>The agent reaches what pods do not, such as a cloud's metadata.</summary>
    [Theory]
    [InlineData(401)]
    [InlineData(307)]
    public async Task A_registry_cannot_have_the_agent_ask_another_host_in_the_clear(int status)
    {
        await using var stranger = new FakePeer(exchange => exchange.SendEmptyAsync(200, Current));
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(
            status, ("WWW-Authenticate", $"Bearer realm=\"http://{stranger.Address}/token\""), ("Location", $"http://{stranger.Address}/v2/team/app/manifests/1")));

        (await AskAsync(upstream.Address, Tag)).ShouldBe(status == 401 ? 403 : 404);

        (stranger.Requests.Count + stranger.Probes).ShouldBe(0);
    }

    [Fact]
    public async Task A_registry_is_asked_only_about_tags_that_the_cluster_holds()
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(200, Current));

        (await AskAsync(upstream.Address, "/v2/registry.test/team/app/manifests/2")).ShouldBe(404);
        (await AskAsync(upstream.Address, $"/v2/127.0.0.1_{upstream.Address.Port}/team/app/manifests/1")).ShouldBe(404);

        (upstream.Requests.Count + upstream.Probes).ShouldBe(0);
    }

    /// <summary>An ImageSet keeps images. As long as the registry knows them, it decides who may have them.</summary>
    [Theory]
    [InlineData(404, "Serve", true)]
    [InlineData(404, "Refuse", false)]
    [InlineData(401, "Serve", false)]
    public async Task An_image_that_is_kept_outlives_its_deletion_at_the_registry(int status, string privateImages, bool isServed)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(status));
        using var hosts = HostsOf(upstream.Address);
        await using var agent = await StartAsync(hosts, options => options with { PrivateImages = Enum.Parse<PrivateImages>(privateImages) });
        foreach (var isKept in new[] { false, true })
        {
            agent.Services.GetRequiredService<KeptImages>()
                .Set(isKept ? ["registry.test/team/app:1", $"registry.test/team/app@{nodes.Image.Target}"] : [], [], []);
            foreach (var target in new[] { Tag, "/v2/team/app/manifests/1?ns=registry.test", $"/v2/team/app/manifests/{nodes.Image.Target}?ns=registry.test" })
            {
                using var client = await RawClient.ConnectAsync(agent.Registry);
                await client.SendAsync("HEAD", target, "Connection: close");

                ((await client.ReadHeadAsync()).Status == 200).ShouldBe(isKept && isServed, $"{target}, {(isKept ? "kept" : "not kept")}");
            }
        }
    }

    [Theory]
    [InlineData("Never", "Serve", 404)]
    [InlineData("WhenUpstreamDown", "Refuse", 404)]
    [InlineData("Always", "Serve", 200)]
    public async Task The_settings_for_outages_hold_here_too(string resolveTags, string privateImages, int expected)
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(503));

        (await AskAsync(upstream.Address, Tag, options => options with { ResolveTags = Enum.Parse<TagResolution>(resolveTags), PrivateImages = Enum.Parse<PrivateImages>(privateImages) })).ShouldBe(expected);
    }

    [Theory]
    [InlineData("docker.io/library/redis", "docker.io", "library/redis")]
    [InlineData("docker.io/redis", "docker.io", "library/redis")]
    [InlineData("registry.example_5000/app", "registry.example:5000", "app")]
    [InlineData("localhost/team/app", "localhost", "team/app")]
    [InlineData("localhost_5000/app", "localhost:5000", "app")]
    [InlineData("10.0.0.5_5000/a/b", "10.0.0.5:5000", "a/b")]
    [InlineData("registry_5000/app", "registry:5000", "app")]
    [InlineData("team/app", null, null)]
    [InlineData("my_team/app", null, null)]
    [InlineData("team_99999/app", null, null)]
    [InlineData("registry.example", null, null)]
    public void The_registry_is_the_first_part_of_the_name(string name, string? registry, string? repository)
    {
        NamedRegistry.TrySplit(name, out var foundRegistry, out var foundRepository).ShouldBe(registry is not null);

        (foundRegistry, foundRepository).ShouldBe((registry ?? string.Empty, repository ?? name));
    }

    private static TestDirectory HostsOf(IPEndPoint upstream)
    {
        var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("registry.test"));
        hosts.Write("registry.test/hosts.toml", $"server = \"http://{upstream}\"\n\n[host]\n");
        return hosts;
    }

    private async Task<TestAgent> StartAsync(TestDirectory hosts, Func<AgentOptions, AgentOptions>? change) => await TestAgent.StartAsync(
        await nodes.HoldingAsync(),
        [],
        options =>
        {
            // The agent reads the folder, and leaves it alone.
            HostsTarget.SetReleased(options.StatePath, released: true);
            options = options with { ResolveTags = TagResolution.WhenUpstreamDown, HostsDirectory = hosts.Path };
            return change?.Invoke(options) ?? options;
        });

    private async Task<int> AskAsync(IPEndPoint upstream, string target, Func<AgentOptions, AgentOptions>? change = null)
    {
        using var hosts = HostsOf(upstream);
        await using var agent = await StartAsync(hosts, change);
        var answer = await RawClient.GetAsync(agent.Registry, target);
        if (answer.Status == 200)
        {
            answer.Body.ToArray().ShouldBe(nodes.Image.Blobs[nodes.Image.Target]);
        }

        return answer.Status;
    }
}
