using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.Chart.Tests;

/// <summary><c>make publish</c> refuses archives of different builds, and tells the refusals of registries apart.</summary>
[Tier(Tier.E2E)]
public sealed class PublishRefusalTests : IDisposable
{
    /// <summary>Fails each read with READ_ERROR, and each push to a path that has DENIED_PATH. It lists the other pushes.</summary>
    private const string FakeSkopeo = """
        #!/bin/sh
        for target; do :; done
        case "$* " in
            *" inspect "*) echo "$READ_ERROR" >&2; exit 1 ;;
            *"$DENIED_PATH"*) echo "denied: requested access to the resource is denied" >&2; exit 1 ;;
        esac
        echo "$target" >>"${0%/*}/pushed"

        """;

    private const string Hidden = "unauthorized: access to the requested resource is not authorized";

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

    [Theory]
    [InlineData("registry.example/team", Hidden, "registry.example/team/charts/peili")]
    [InlineData("registry.example/team", "repository name not known to registry", "registry.example/team/charts/peili")]
    [InlineData("docker.io/team", "requested access to the resource is denied", "registry-1.docker.io/team/peili")]
    public async Task First_publish_works_however_a_missing_repository_is_reported(string registry, string error, string chart)
    {
        var result = await PublishAsync($"REGISTRY={registry}", $"READ_ERROR={error}", "DENIED_PATH=docker.io/team/charts");

        result.OutputOrThrow("publish").ShouldContain($"\nhelm install peili oci://{chart} ");
        File.ReadAllLines(_dist.PathOf("pushed")).Length.ShouldBe(3);
    }

    [Theory]
    [InlineData("received unexpected HTTP status: 503 Service Unavailable", "/none", "cannot tell whether")]
    [InlineData("x509: certificate signed by unknown authority", "/none", "cannot tell whether")]
    [InlineData(Hidden, "/team/", "skopeo login")]
    [InlineData(Hidden, "/charts/", "FLAT=yes")]
    public async Task Failure_gets_the_advice_that_helps(string error, string deniedPath, string advice)
    {
        var result = await PublishAsync("REGISTRY=registry.example/team", $"READ_ERROR={error}", $"DENIED_PATH={deniedPath}");

        result.Error.ShouldContain(advice);
        result.ExitCode.ShouldBe(69);
    }

    private async Task<CommandResult> PublishAsync(params string[] settings)
    {
        await WritePluginAsync("amd64", "amd64", s_version, ["peili-agent", "peili-operator"], seed: 1);
        var chart = _dist.PathOf($"peili-{s_version}.tgz");
        string[] pack = ["-czf", chart, "-C", Checkout.PathOf("config"), "--transform=s/^chart/peili/", "chart"];
        (await Command.RunAsync("tar", pack, "", Cancellation)).OutputOrThrow("tar");
        File.SetUnixFileMode(_dist.Write("skopeo", FakeSkopeo), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = $"PATH={_dist.Path}:{Environment.GetEnvironmentVariable("PATH")}";
        string[] command = [path, $"DIST={_dist.Path}", .. settings, Checkout.PathOf("scripts", "release", "publish")];
        return await Command.RunAsync("env", command, "", Cancellation);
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
