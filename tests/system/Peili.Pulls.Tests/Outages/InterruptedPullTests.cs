using System.Net;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>containerd cannot be stopped after its resolution, so the test sends the download's requests.</summary>
public sealed class InterruptedPullTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Fact]
    public async Task Resolution_of_one_pull_does_not_count_for_other_credentials()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V2_1);
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = await Nodes.PushHeldAsync(registry, $"{FakeRegistry.PrivatePrefix}app", node);
        await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);
        using var owner = await LogInAsync(node, FakeRegistry.Owner);
        using var stranger = await LogInAsync(node, FakeRegistry.Stranger);
        var manifest = $"/v2/{image.Repository}/manifests/{image.Image.Root.Digest}?ns={registry.Name}";

        (await GetAsync(stranger, manifest)).ShouldBe(HttpStatusCode.Forbidden, OutageCluster.Describe(node, registry));
        (await GetAsync(owner, manifest)).ShouldBe(HttpStatusCode.OK, OutageCluster.Describe(node, registry));
    }

    private static async Task<HttpClient> LogInAsync(ClusterNode node, NetworkCredential account)
    {
        var secret = await File.ReadAllTextAsync(Path.Combine(node.Agent.StatePath, "registry.secret"), Cancelled);
        var client = node.Machine.CreateHttpClient();
        client.DefaultRequestHeaders.Add("User-Agent", "containerd/2.1.0");
        client.DefaultRequestHeaders.Add("X-Peili-Node", secret.Trim());
        using var form = new FormUrlEncodedContent(
            [new("grant_type", "password"), new("username", account.UserName), new("password", account.Password)]);
        using var response = await client.PostAsync(UrlOf("/peili/token"), form, Cancelled);
        var body = JsonNode.Parse(await response.Content.ReadAsStringAsync(Cancelled)).ShouldNotBeNull();
        client.DefaultRequestHeaders.Authorization = new("Bearer", (string?)body["token"]);
        return client;
    }

    private static async Task<HttpStatusCode> GetAsync(HttpClient client, string path)
    {
        using var response = await client.GetAsync(UrlOf(path), Cancelled);
        return response.StatusCode;
    }

    private static Uri UrlOf(string path) => new($"http://{AgentProcess.RegistryEndpoint}{path}");
}
