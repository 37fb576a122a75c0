using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.Chart.Tests;

/// <summary><c>make publish</c> refuses archives of different builds, before it asks a registry.</summary>
[Tier(Tier.E2E)]
public sealed class PublishRefusalTests : IDisposable
{
    private static readonly string s_version = typeof(PublishRefusalTests).Assembly.GetName().Version!.ToString(3);

    private readonly TestDirectory _dist = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _dist.Dispose();

    [Theory]
    [InlineData("arm64", "old", "peili-agent peili-operator", "have images tagged new and old")]
    [InlineData("amd64", "new", "peili-agent peili-operator", "different builds of peili-agent for one architecture")]
    [InlineData("arm64", "new", "peili-agent", "agent and operator for different architectures")]
    public async Task An_archive_of_an_earlier_build_is_named(string architecture, string tag, string programs, string message)
    {
        _dist.Write($"peili-{s_version}.tgz", "");
        await WritePluginAsync("amd64", "amd64", "new", ["peili-agent", "peili-operator"], seed: 1);
        await WritePluginAsync("arm64", architecture, tag, programs.Split(' '), seed: 2);

        string[] command = [$"DIST={_dist.Path}", "REGISTRY=127.0.0.1:1/team", Checkout.PathOf("scripts", "release", "publish")];
        var result = await Command.RunAsync("env", command, "", Cancellation);

        result.Error.ShouldContain(message);
        result.ExitCode.ShouldBe(65);
    }

    private async Task WritePluginAsync(string machine, string architecture, string tag, string[] programs, int seed)
    {
        var folder = _dist.PathOf(machine);
        var images = Directory.CreateDirectory(Path.Combine(folder, "images", architecture)).FullName;
        var recipe = new ImageRecipe { Seed = seed, Layers = [new LayerRecipe(1000)], Platforms = [$"linux/{architecture}"] };
        var image = await ImageBuilder.BuildAsync(recipe, Path.Combine(folder, "layout"), Cancellation);
        foreach (var program in programs)
        {
            var name = $"placeholder.peili.invalid/{program}:{tag}";
            await image.WriteOciArchiveAsync(Path.Combine(images, $"{program}.tar"), name, Cancellation);
        }

        var archive = _dist.PathOf($"kubectl-peili-{s_version}-linux-{machine}.tar.gz");
        (await Command.RunAsync("tar", ["-czf", archive, "-C", folder, "images"], "", Cancellation)).OutputOrThrow("tar");
    }
}
