using System.Diagnostics;
using System.Net;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Features.Bootstrap;

/// <summary>The listener for new nodes, in front of a real containerd that also holds other images.</summary>
public sealed class BootstrapEndpointTests(Nodes nodes)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_part_of_the_images_is_served_in_any_order(bool isOnPeer)
    {
        await using var holder = await TestAgent.StartAsync(await nodes.HoldingAsync(), []);
        await using var agent = await StartAsync(isOnPeer ? await nodes.EmptyAsync() : await nodes.HoldingAsync(), [holder.Peer]);

        // Layers come first: behind a load balancer, other agents have served the manifests.
        foreach (var (image, repository) in new[] { (nodes.Index, "team/multi"), (nodes.Image, "team/app") })
        {
            foreach (var digest in image.Layers.Union(image.Blobs.Keys))
            {
                var kind = digest == image.Target || image.Manifests.Contains(digest) ? "manifests" : "blobs";
                var answer = await RawClient.GetAsync(AddressOf(agent), $"/v2/{repository}/{kind}/{digest}?ns=registry.test");
                answer.Status.ShouldBe(200, $"{repository} {kind} {digest}");
                answer.Body.ToArray().SequenceEqual(image.Blobs[digest]).ShouldBeTrue();
            }
        }

        var head = await SendAsync(agent, "HEAD", $"/v2/team/multi/manifests/{nodes.Index.Target}");
        (head.Status, head.Headers["Content-Type"]).ShouldBe((200, MediaTypes.OciIndex));
        head.ContentLength.ShouldBe(nodes.Index.Blobs[nodes.Index.Target].Length);

        var part = await RawClient.GetAsync(AddressOf(agent), $"/v2/team/app/blobs/{nodes.Layer}", "Range: bytes=1000-1999");
        part.Status.ShouldBe(206);
        part.Body.ToArray().ShouldBe(nodes.Image.Blobs[nodes.Layer][1000..2000]);
        (await RawClient.GetAsync(AddressOf(agent), $"/v2/team/app/blobs/{nodes.Layer}", "Range: bytes=999999999-")).Status.ShouldBe(416);
    }

    [Fact]
    public async Task Every_other_request_gets_404()
    {
        await using var agent = await StartAsync(await nodes.HoldingAsync(), []);
        var (layer, other) = ($"/v2/team/app/blobs/{nodes.Layer}", nodes.Filtered);
        (await SendAsync(agent, "HEAD", layer)).Status.ShouldBe(200);
        (await RawClient.GetAsync(agent.Registry, $"/v2/team/app/blobs/{other.Layers[0]}")).Status.ShouldBe(200, "the node holds it");

        string[] targets =
        [
            "/", "/v2/", "/v2/_catalog", "/status", "/metrics", "/v2/team/app/tags/list", $"/v2/team/app/referrers/{nodes.Image.Target}",
            "/v2/team/app/manifests/1?ns=registry.test", "/v2/Team/app/manifests/1", "/v2/team/app/blobs/sha256:0",
            $"/v2/secret/app/manifests/{other.Target}?ns=registry.test", $"/v2/secret/app/blobs/{other.Layers[0]}?ns=registry.test",
            .. other.Blobs.Keys.SelectMany(digest => new[] { $"/v2/team/app/manifests/{digest}", $"/v2/team/multi/blobs/{digest}" }),
            $"/v2/secret/app/blobs/{nodes.Layer}", $"/v2/team/multi/blobs/{nodes.Layer}", $"/v2/team/app/manifests/{nodes.Layer}",
            $"{layer}?ns=other.test",
        ];
        foreach (var (method, target) in targets.SelectMany(target => new[] { ("GET", target), ("HEAD", target) })
            .Concat([("DELETE", layer), ("PUT", layer), ("POST", "/v2/team/app/blobs/uploads/")]))
        {
            (await SendAsync(agent, method, target)).Status.ShouldBe(404, $"{method} {target}");
        }
    }

    [Fact]
    public async Task A_peer_with_a_wrong_manifest_cannot_extend_the_images()
    {
        var wrong = nodes.Filtered.Blobs[nodes.Filtered.Target];
        await using var fake = new FakePeer(async exchange =>
        {
            await exchange.SendHeadAsync(200, ("Content-Length", $"{wrong.Length}"));
            await exchange.SendAsync(wrong);
        });
        await using var agent = await StartAsync(await nodes.EmptyAsync(), [fake.Address]);

        (await SendAsync(agent, "HEAD", $"/v2/team/app/blobs/{nodes.Filtered.Layers[0]}")).Status.ShouldBe(404);
        (await SendAsync(agent, "GET", $"/v2/team/app/manifests/{nodes.Image.Target}")).Status.ShouldBe(404);
        fake.Gets.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task A_layer_is_resumed_when_its_holder_breaks_off()
    {
        var layer = new TestBlob(nodes.Image.Blobs[nodes.Layer]);
        var manifest = new TestBlob(nodes.Image.Blobs[nodes.Image.Target]);
        var layerRequests = 0;
        await using var holder = new FakePeer(exchange =>
        {
            if (exchange.Request.Target.Contains($"{layer.Digest}", StringComparison.Ordinal))
            {
                var isFirst = Interlocked.Increment(ref layerRequests) == 1;
                return isFirst ? exchange.SendBlobShortAsync(layer, 1000) : exchange.SendBlobAsync(layer);
            }

            var isManifest = exchange.Request.Target.Contains($"{manifest.Digest}", StringComparison.Ordinal);
            return isManifest ? exchange.SendBlobAsync(manifest) : exchange.SendEmptyAsync(404);
        });
        await using var agent = await StartAsync(await nodes.EmptyAsync(), [holder.Address]);

        var answer = await RawClient.GetAsync(AddressOf(agent), $"/v2/team/app/blobs/{layer.Digest}");

        answer.Body.ToArray().SequenceEqual(layer.Bytes).ShouldBeTrue();
        layerRequests.ShouldBeGreaterThan(1);
    }

    [Fact]
    public async Task The_rate_holds_for_all_clients_together()
    {
        var length = nodes.Image.Blobs[nodes.Layer].Length;
        await using var agent = await StartAsync(await nodes.HoldingAsync(), [], rate: 4L * length);
        var start = Stopwatch.GetTimestamp();

        var answers = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => RawClient.GetAsync(AddressOf(agent), $"/v2/team/app/blobs/{nodes.Layer}")));

        answers.ShouldAllBe(answer => answer.Body.Length == length);
        Stopwatch.GetElapsedTime(start).ShouldBeGreaterThan(TimeSpan.FromSeconds(0.8), "one second, less the burst");
    }

    [Fact]
    public async Task Connections_beyond_the_limit_are_closed_and_containerd_is_still_served()
    {
        await using var agent = await StartAsync(await nodes.HoldingAsync(), []);
        var idle = await Task.WhenAll(Enumerable.Range(0, 256).Select(_ => RawClient.ConnectAsync(AddressOf(agent))));
        try
        {
            await Eventually.IsTrueAsync(async () => !await AnswersAsync(), "the listener is full");
            (await RawClient.GetAsync(agent.Registry, "/v2/")).Status.ShouldBe(200);
        }
        finally
        {
            Array.ForEach(idle, client => client.Dispose());
        }

        await Eventually.IsTrueAsync(AnswersAsync, "the places are free again");

        async Task<bool> AnswersAsync()
        {
            try
            {
                var uri = new Uri($"http://{AddressOf(agent)}/");
                using var answer = await agent.Client.GetAsync(uri, TestContext.Current.CancellationToken);
                return true;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    /// <summary>The listener after the three that every agent has.</summary>
    private static IPEndPoint AddressOf(TestAgent agent) => agent.Metrics;

    private static async Task<RawResponse> SendAsync(TestAgent agent, string method, string target)
    {
        using var client = await RawClient.ConnectAsync(AddressOf(agent));
        await client.SendAsync(method, target, "Content-Length: 0");
        return await client.ReadHeadAsync();
    }

    private Task<TestAgent> StartAsync(ContainerdProcess containerd, IPEndPoint[] peers, long rate = 1_000_000_000)
    {
        ContentRequest[] images =
        [
            ContentRequest.Parse($"registry.test/team/app@{nodes.Image.Target}")!,
            ContentRequest.Parse($"registry.test/team/multi@{nodes.Index.Target}")!,
        ];
        var bootstrap = new BootstrapOptions(new IPEndPoint(IPAddress.Loopback, 0), images, rate);
        return TestAgent.StartAsync(containerd, peers, options => options with { Bootstrap = bootstrap });
    }
}
