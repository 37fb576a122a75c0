using System.Diagnostics;
using System.Net;
using Peili.Demo.K3s;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.K3s.Tests;

/// <summary>The choice of real k3s or its stand-in. A real engine pulls a small image in k3s' place, from loopback.</summary>
/// <remarks>In one collection with the other tests, because each may start a dockerd.</remarks>
[Collection(nameof(K3sTests))]
public sealed class ImageChoiceTests : IDisposable
{
    private readonly TestDirectory _folder = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_real_image_is_pulled_if_possible_and_otherwise_the_reason_is_returned()
    {
        Assert.SkipWhen(Tools.TryFind("docker-registry") is null, "docker-registry is not installed (scripts/setup/install-packages)");
        await using var engine = await DockerEngine.FindAsync();
        Assert.SkipWhen(engine.WhyNot is not null, engine.WhyNot ?? "");
        var address = FreePort.Find();
        using var registry = StartRegistry(address);
        await PushAsync(address, "whole", seed: 1);
        var damaged = await PushAsync(address, "damaged", seed: 2);
        var layer = damaged.Layers[0];
        var stored = _folder.PathOf($"storage/docker/registry/v2/blobs/sha256/{layer.Hex[..2]}/{layer.Hex}/data");
        File.WriteAllBytes(stored, new byte[layer.Size]);
        var image = $"{address}/k3s:whole";

        (await ChooseAsync(image, hasNetwork: false)).ShouldNotBeNull().ShouldContain("no network");
        (await engine.HasAsync(image, Cancellation)).ShouldBeFalse();
        (await ChooseAsync($"{address}/k3s:missing")).ShouldNotBeNull().ShouldContain("k3s:missing could not be pulled: ");
        (await ChooseAsync($"{address}/k3s:damaged")).ShouldNotBeNull().ShouldContain("k3s:damaged could not be pulled: ");

        (await ChooseAsync(image)).ShouldBeNull();
        (await engine.HasAsync(image, Cancellation)).ShouldBeTrue();

        registry.StandardInput.Close();
        await registry.WaitForExitAsync(Cancellation);
        (await ChooseAsync(image)).ShouldBeNull("the engine has it");
        using var removed = await engine.Client.DeleteAsync(new Uri($"/images/{image}", UriKind.Relative), Cancellation);
        removed.EnsureSuccessStatusCode();

        Task<string?> ChooseAsync(string name, bool hasNetwork = true) =>
            K3sImages.PullMissingAsync(engine, [name], hasNetwork, Cancellation);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>The registry ends when its standard input closes, also if the test dies.</summary>
    private Process StartRegistry(IPEndPoint address)
    {
        var configuration = _folder.Write(
            "registry.yaml",
            $$"""
            version: 0.1
            storage: { filesystem: { rootdirectory: "{{_folder.PathOf("storage")}}" } }
            http: { addr: "{{address}}" }
            """);
        return Command.Start("sh", ["-c", "docker-registry serve \"$0\" >/dev/null 2>&1 & read -r _; kill $!; wait", configuration]);
    }

    private async Task<BuiltImage> PushAsync(IPEndPoint address, string tag, int seed)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{address}") };
        await Eventually.NoLongerThrowsAsync<HttpRequestException>(() => client.GetStringAsync(new Uri("/v2/", UriKind.Relative)));
        var folder = Directory.CreateDirectory(_folder.PathOf(tag)).FullName;
        var image = await ImageBuilder.BuildAsync(ImageRecipe.OneLayer(seed, 10_000), folder, Cancellation);
        await new RegistryPush(client, "k3s").PushAsync(image, tag, Cancellation);
        return image;
    }
}
