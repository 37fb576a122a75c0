using System.Net;
using System.Text;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary><c>--registry-auth header</c>.</summary>
public sealed class SecretTests(Nodes nodes)
{
    [Fact]
    public async Task Without_the_secret_the_registry_listener_answers_404_to_containerd()
    {
        await using var agent = await StartAsync();
        var secret = RegistrySecretFile.ReadOrCreate(agent.StatePath);
        foreach (var wrong in new[] { null, "", "x", secret[..^1], secret + "x", secret.ToUpperInvariant(), $"{secret},{secret}" })
        {
            string[] paths = ["/", $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test", "/v2/team/app/manifests/1?ns=registry.test"];
            foreach (var path in wrong is null ? paths : [.. paths, "/v2/", $"/v2/team/app/blobs/{nodes.Layer}"])
            {
                using var answer = await SendAsync(agent, agent.Registry, path, wrong);
                answer.StatusCode.ShouldBe(HttpStatusCode.NotFound, $"{path} with {wrong}");
                answer.Headers.WwwAuthenticate.ShouldBeEmpty();
            }
        }
    }

    [Fact]
    public async Task With_the_secret_it_serves_and_peers_need_none()
    {
        await using var agent = await StartAsync();
        var secret = RegistrySecretFile.ReadOrCreate(agent.StatePath);
        foreach (var path in new[] { $"/v2/team/app/blobs/{nodes.Layer}", "/v2/team/app/manifests/1?ns=registry.test" })
        {
            using var answer = await SendAsync(agent, agent.Registry, path, secret);
            answer.StatusCode.ShouldBe(HttpStatusCode.OK);
            using var peer = await SendAsync(agent, agent.Peer, path, null);
            peer.StatusCode.ShouldBe(HttpStatusCode.OK);
        }
    }

    /// <summary>nerdctl sends the headers of hosts.toml, and accepts any password if a host answers 200.</summary>
    [Fact]
    public async Task Login_to_another_registry_gets_404()
    {
        const string Nerdctl = "Go-http-client/1.1";
        await using var agent = await StartAsync();
        await using var open = await TestAgent.StartAsync(await nodes.HoldingAsync(), []);

        using var withSecret = await SendAsync(agent, agent.Registry, "/v2/", RegistrySecretFile.ReadOrCreate(agent.StatePath), Nerdctl);
        using var withoutSecret = await SendAsync(open, open.Registry, "/v2/", null, Nerdctl);
        using var otherClient = await SendAsync(open, open.Registry, "/v2/", null, "skopeo/1.9.3");

        withSecret.StatusCode.ShouldBe(HttpStatusCode.NotFound);
        withoutSecret.StatusCode.ShouldBe(HttpStatusCode.NotFound);
        otherClient.StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Other_clients_are_asked_for_the_secret_as_a_password()
    {
        await using var agent = await StartAsync();
        var secret = RegistrySecretFile.ReadOrCreate(agent.StatePath);
        foreach (var path in new[] { "/v2/", $"/v2/team/app/blobs/{nodes.Layer}", "/v2/registry.test/team/app/manifests/1", "/v2/registry.test/team/app/tags/list" })
        {
            foreach (var (header, status) in new[]
            {
                (null, HttpStatusCode.Unauthorized), ("Basic", HttpStatusCode.Unauthorized), ("Basic %", HttpStatusCode.Unauthorized), (Basic("any:wrong"), HttpStatusCode.Unauthorized),
                (Basic(secret), HttpStatusCode.Unauthorized), ($"Bearer {secret}", HttpStatusCode.Unauthorized), (Basic($"any:{secret}"), HttpStatusCode.OK), (Basic($":{secret}").Replace("Basic", "basic", StringComparison.Ordinal), HttpStatusCode.OK),
            })
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{agent.Registry}{path}");
                request.Headers.TryAddWithoutValidation("Authorization", header);
                using var answer = await agent.Client.SendAsync(request, TestContext.Current.CancellationToken);

                answer.StatusCode.ShouldBe(status, $"{path} with {header}");
                answer.Headers.WwwAuthenticate.Count.ShouldBe(status == HttpStatusCode.OK ? 0 : 1);
            }
        }

        static string Basic(string credentials) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}";
    }

    /// <summary>The image of any pod can be 127.0.0.1:29950/team/app@sha256:...; containerd then asks no other registry whether the pod may have it.</summary>
    [Theory]
    [InlineData("Header")]
    [InlineData("None")]
    public async Task A_pod_that_names_the_agent_as_its_registry_gets_nothing_by_digest(string mode)
    {
        var authentication = Enum.Parse<RegistryAuthentication>(mode);
        await using var agent = await TestAgent.StartAsync(
            await nodes.HoldingAsync(), [], options => options with { RegistryAuthentication = authentication, ResolveTags = TagResolution.WhenUpstreamDown });
        var secret = authentication == RegistryAuthentication.None ? null : RegistrySecretFile.ReadOrCreate(agent.StatePath);
        foreach (var path in new[] { "team/app/manifests", "registry.test/team/app/manifests", "unknown.test/a/manifests", "team/app/blobs", "registry.test/team/app/blobs" })
        {
            using var asked = await SendAsync(agent, agent.Registry, $"/v2/{path}/{nodes.Image.Target}", secret, "containerd/v2.1.0");
            asked.StatusCode.ShouldBe(HttpStatusCode.NotFound, path);
        }

        // containerd names the registry of every other image, and fetches by GET what a registry has granted.
        using var granted = new HttpRequestMessage(HttpMethod.Get, $"http://{agent.Registry}/v2/team/app/manifests/{nodes.Image.Target}?ns=registry.test");
        granted.Headers.TryAddWithoutValidation(RegistrySecretFile.HeaderName, secret ?? "");
        using var answer = await agent.Client.SendAsync(granted, TestContext.Current.CancellationToken);
        answer.StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private async Task<TestAgent> StartAsync() => await TestAgent.StartAsync(
        await nodes.HoldingAsync(), [], options => options with { RegistryAuthentication = RegistryAuthentication.Header });

    private static async Task<HttpResponseMessage> SendAsync(TestAgent agent, IPEndPoint listener, string path, string? secret, string? userAgent = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, $"http://{listener}{path}");
        request.Headers.TryAddWithoutValidation("User-Agent", userAgent);
        if (secret is not null)
        {
            request.Headers.TryAddWithoutValidation(RegistrySecretFile.HeaderName, secret).ShouldBeTrue();
        }

        return await agent.Client.SendAsync(request, TestContext.Current.CancellationToken);
    }
}
