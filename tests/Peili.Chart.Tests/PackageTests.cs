using Peili.Crds.Tests.Support;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Chart.Tests;

/// <summary><c>make package</c> leaves what installs outside the checkout.</summary>
[Tier(Tier.Integration)]
public sealed class PackageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-package-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_package_installs_from_an_empty_folder_with_the_registry_that_was_named()
    {
        Assert.SkipUnless(File.Exists(Checkout.PathOf("artifacts", "bin", "kubectl-peili")), "artifacts/bin has no programs (make programs)");
        Assert.SkipWhen(Helm.Three.WhyNot is not null, Helm.Three.WhyNot ?? "");
        var dist = Path.Combine(_folder, "dist");
        var packing = await Command.RunAsync("env", [$"DIST={dist}", "REGISTRY=registry.example:5000/team", Checkout.PathOf("scripts", "package")], "", Cancellation);
        Assert.SkipWhen(packing.ExitCode == 69, packing.Error);
        packing.OutputOrThrow("scripts/package");

        var manifest = await File.ReadAllTextAsync(Path.Combine(dist, "install.yaml"), Cancellation);
        var chart = await Helm.Three.RunAsync(["template", "peili", Directory.GetFiles(dist, "peili-*.tgz").Single(file => !file.Contains("agent", StringComparison.Ordinal))], Cancellation);
        foreach (var text in new[] { manifest, chart.OutputOrThrow("helm template") })
        {
            text.ShouldContain("image: registry.example:5000/team/peili-operator:");
            text.ShouldContain("value: registry.example:5000/team/peili-agent:");
            text.ShouldNotContain("peili.dev/peili-");
        }

        (await Command.RunAsync("kubectl", ["kustomize", dist], "", Cancellation)).OutputOrThrow("kubectl kustomize").ShouldContain("image: registry.example:5000/team/peili-operator:");
        (await Command.RunAsync("sh", ["-c", "cd \"$0\" && sha256sum --check --quiet SHA256SUMS && tar -xzf peili-agent-*.tar.gz && ./peili-agent version", dist], "", Cancellation))
            .OutputOrThrow("the agent's archive").ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Manifests_install_from_a_git_url()
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        const string commit = """
            cp -r --parents config crds/manifests "$0" && cd "$0" && git init --quiet --initial-branch=main && git add .
            git -c user.name=test -c user.email=test@peili.test -c commit.gpgsign=false commit --quiet --message=test
            """;
        (await Command.RunAsync("sh", ["-c", $"cd \"$1\" && {commit}", _folder, Checkout.PathOf()], "", Cancellation)).OutputOrThrow("git");

        var remote = await Command.RunAsync("kubectl", ["kustomize", $"file://{_folder}//config/default?ref=main"], "", Cancellation);

        var local = await Command.RunAsync("kubectl", ["kustomize", Checkout.PathOf("config", "default")], "", Cancellation);
        remote.OutputOrThrow("kubectl kustomize").ShouldBe(local.OutputOrThrow("kubectl kustomize"));
    }

    [Theory]
    [InlineData("Registry.Example/Team")]
    [InlineData("https://registry.example")]
    [InlineData("registry.example/a#b")]
    public async Task A_registry_that_no_image_can_have_is_refused(string registry)
    {
        var packing = await Command.RunAsync("env", [$"DIST={_folder}", $"REGISTRY={registry}", Checkout.PathOf("scripts", "package")], "", Cancellation);

        packing.ExitCode.ShouldBe(64);
        packing.Error.ShouldContain(registry);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
