using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary><c>make package</c> leaves what installs outside the checkout.</summary>
[Tier(Tier.E2E)]
public sealed class PackageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-package-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_package_installs_from_an_empty_folder_with_the_registry_that_was_named()
    {
        string[] programs = ["peili-agent", "peili-operator", "kubectl-peili"];
        Assert.SkipUnless(programs.All(Checkout.IsNative), "artifacts/bin has no native programs (make programs)");
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        Assert.SkipWhen(Helm.Three.WhyNot is not null, Helm.Three.WhyNot ?? "");
        var dist = Path.Combine(_folder, "dist");
        string[] variables = [$"DIST={dist}", "REGISTRY=registry.example:5000/team", "REPOSITORY_URL=https://git.example/team/peili"];
        var packing = await Command.RunAsync("env", [.. variables, Checkout.PathOf("scripts", "release", "package")], "", Cancellation);
        Assert.SkipWhen(packing.ExitCode == 69, packing.Error);
        packing.OutputOrThrow("scripts/release/package");

        var manifest = await File.ReadAllTextAsync(Path.Combine(dist, "install.yaml"), Cancellation);
        var archive = Directory.GetFiles(dist, "peili-*.tgz").ShouldHaveSingleItem();
        var chart = await Helm.Three.RunAsync(
            ["template", "peili", archive, "--set", "metrics.prometheusRules.enabled=true"], Cancellation);
        foreach (var text in new[] { manifest, chart.OutputOrThrow("helm template") })
        {
            text.ShouldContain("image: registry.example:5000/team/peili-operator:");
            text.ShouldContain("value: registry.example:5000/team/peili-agent:");
            text.ShouldNotContain("placeholder.peili.invalid");
            text.ShouldContain("imagePullPolicy: IfNotPresent");
        }

        var moved = await Helm.Three.RunAsync(["template", "peili", archive, "--set", "imageRegistry=other.example"], Cancellation);
        moved.OutputOrThrow("helm template").ShouldNotContain("registry.example:5000/team/peili-");

        (await File.ReadAllTextAsync(Path.Combine(dist, "workloads.yaml"), Cancellation)).ShouldContain("kind: ClusterRoleBinding");
        var version = typeof(PackageTests).Assembly.GetName().Version!.ToString(3);
        chart.Output.ShouldContain($"runbook_url: \"https://git.example/team/peili/blob/v{version}/docs/reference/alerts.md#peiliagentdown\"");
        (await File.ReadAllTextAsync(Path.Combine(dist, "krew.yaml"), Cancellation))
            .ShouldContain($"uri: https://git.example/team/peili/releases/download/v{version}/kubectl-peili-{version}-linux-");

        (await Command.RunAsync("kubectl", ["kustomize", dist], "", Cancellation)).OutputOrThrow("kubectl kustomize").ShouldContain("image: registry.example:5000/team/peili-operator:");
        (await Command.RunAsync("sh", ["-c", "cd \"$0\" && sha256sum --check --quiet SHA256SUMS && tar -xzf peili-agent-*.tar.gz && ./peili-agent version", dist], "", Cancellation))
            .OutputOrThrow("the agent's archive").ShouldNotBeEmpty();

        // An entry for the archive's own folder would change the mode of the one that it is unpacked in.
        var mode = File.GetUnixFileMode(_folder);
        foreach (var program in Directory.GetFiles(dist, "*.tar.gz"))
        {
            (await Command.RunAsync("tar", ["-xpzf", program, "-C", _folder], "", Cancellation)).OutputOrThrow("tar");
            File.GetUnixFileMode(_folder).ShouldBe(mode, program);
            ShouldDescribe(_folder, Path.GetFileName(program).Split($"-{version}")[0]);
        }

        // Peili.Docs.Tests checks that the pages which messages cite are in docs.
        foreach (var page in Directory.EnumerateFiles(Checkout.PathOf("docs"), "*", SearchOption.AllDirectories))
        {
            File.Exists(Path.Combine(_folder, Path.GetRelativePath(Checkout.PathOf(), page))).ShouldBeTrue(page);
        }

        File.Exists(Path.Combine(_folder, "CHANGELOG.md")).ShouldBeTrue("the upgrade page links to the changelog");
        await ShouldBeScannableAsync(dist, "peili-agent");
        await ShouldBeScannableAsync(dist, "peili-operator");
    }

    [Fact]
    public async Task Manifests_without_a_registry_use_imported_images_and_never_pull_the_operator()
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");

        var result = await Command.RunAsync("env", ["REGISTRY=", Checkout.PathOf("scripts", "release", "manifests")], "", Cancellation);

        result.OutputOrThrow("scripts/release/manifests")
            .ShouldMatch(@"image: placeholder\.peili\.invalid/peili-operator:\S+\s+imagePullPolicy: Never");
    }

    [Theory]
    [InlineData("99.0", 0, "")]
    [InlineData("2.3", 1, "needs glibc 2.")]
    public async Task Release_check_refuses_a_program_that_needs_a_newer_glibc(string supported, int status, string error)
    {
        Assert.SkipWhen(Tools.TryFind("readelf") is null, "readelf is not on this machine (make setup)");

        var result = await Command.RunAsync(
            "env", [$"GLIBC={supported}", Checkout.PathOf("scripts", "release", "check-glibc"), "/bin/sh"], "", Cancellation);

        result.ExitCode.ShouldBe(status, result.Error);
        result.Error.ShouldContain(error);
    }

    [Fact]
    public async Task Krew_manifest_lists_the_plugin_for_every_platform()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "kubectl-peili-1.0.0-rc.1-darwin-arm64.tar.gz"), "", Cancellation);
        await File.WriteAllTextAsync(Path.Combine(_folder, "kubectl-peili-1.0.0-rc.1-linux-amd64.tar.gz"), "", Cancellation);

        var result = await Command.RunAsync(Checkout.PathOf("scripts", "release", "krew-manifest"), [_folder, "1.0.0-rc.1"], "", Cancellation);

        result.OutputOrThrow("krew-manifest").ShouldMatch(@"(?s)os: darwin\s+arch: arm64\n.*os: linux\s+arch: amd64\n");
    }

    [Fact]
    public async Task Manifests_install_from_a_git_url()
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        Assert.SkipWhen(Tools.TryFind("git") is null, "git is not on this machine (make setup)");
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
        var packing = await Command.RunAsync("env", [$"DIST={_folder}", $"REGISTRY={registry}", Checkout.PathOf("scripts", "release", "package")], "", Cancellation);

        packing.ExitCode.ShouldBe(64);
        packing.Error.ShouldContain(registry);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static void ShouldDescribe(string folder, string program)
    {
        var components = JsonNode.Parse(File.ReadAllText(Path.Combine(folder, $"{program}.cdx.json")))!["components"]!.AsArray();
        var names = components.Select(component => $"{component!["name"]}").ToList();
        names.ShouldContain("Google.Protobuf");
        names.ShouldContain(name => name.StartsWith("Microsoft.NETCore.App.Runtime.", StringComparison.Ordinal));

        var notices = File.ReadAllText(Path.Combine(folder, "THIRD-PARTY-NOTICES"));
        notices.ShouldStartWith(program);
        notices.ShouldContain("Redistributions in binary form must reproduce");
        foreach (var component in components)
        {
            notices.ShouldContain($"{component!["name"]} {component["version"]}\n    {component["copyright"].ShouldNotBeNull()}\n");
        }

        File.ReadAllText(Path.Combine(folder, $"{program}.deps.json")).ShouldContain("Google.Protobuf");
    }

    /// <summary>trivy finds the layers by manifest.json, and syft nothing in an archive with an entry for its own folder.</summary>
    private async Task ShouldBeScannableAsync(string dist, string program)
    {
        const string unpack = """
            mkdir "$0" && cd "$0" && tar -xvf "$1"
            for layer in $(jq -r '.[0].Layers[]' manifest.json); do tar -xzf "$layer"; done
            """;
        var root = Path.Combine(_folder, $"{program}-image");

        var entries = await Command.RunAsync("sh", ["-ec", unpack, root, Path.Combine(dist, "images", $"{program}.tar")], "", Cancellation);

        entries.OutputOrThrow("tar").Split('\n').ShouldNotContain(entry => entry.StartsWith('.'));
        ShouldDescribe(Path.Combine(root, "usr/share/doc", program), program);
    }
}
