using System.Text.Json.Nodes;
using Peili.Chart.Tests.Support;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Chart.Tests;

/// <summary>What Helm does on a real API server. There is no kubelet: the hooks' pods are stood in for by the program that is in their image, run with their arguments.</summary>
[Tier(Tier.E2E)]
public sealed class InstallTests(ITestOutputHelper output)
{
    private const string Mirror = """registryMirrors={"default":{}}""";

    /// <summary>Each row starts an API server. Helm 3 runs in the first test, and on real nodes.</summary>
    public static TheoryData<string> Versions => TestScope.IsAll ? new Helms() : new TheoryData<string>(Helm.Four.Version);

    public static TheoryData<string> OlderVersions => TestScope.IsAll ? new Helms() : new TheoryData<string>(Helm.Three.Version);

    [Theory]
    [MemberData(nameof(OlderVersions))]
    public async Task From_install_to_uninstall(string helm)
    {
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);

        // Definition and RegistryMirror with one command, though the second cannot be before the first.
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--create-namespace", "--set-json", Mirror);
        (await cluster.KubectlAsync("get", "registrymirror", "-o", "name")).ShouldBe("registrymirror.peili.dev/default\n");
        cluster.Jobs.ShouldBe(["peili-sync 0"]);
        (await cluster.KubectlAsync("get", "jobs", "-A", "-o", "name")).ShouldBeEmpty();
        var uid = await UidAsync(cluster);
        (await cluster.HelmAsync("get", "manifest", "peili")).ShouldNotContain("templates/registrymirrors.yaml");

        // From now on it is an object of the release, and still the same one. Helm 3 itself misses what changes in the upgrade that takes it over.
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.resolveTags=Always");
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.resolveTags}")).ShouldBe("Always");
        (await UidAsync(cluster)).ShouldBe(uid);
        (await cluster.HelmAsync("get", "manifest", "peili")).ShouldContain("templates/registrymirrors.yaml");
        cluster.Jobs.Skip(1).ShouldBe(["peili-prepare 0", "peili-sync 0"]);
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set-json", Mirror);
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.resolveTags}")).ShouldBe("WhenUpstreamDown");
        var jobs = cluster.Jobs.Count;
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.priority=1");
        cluster.Jobs.Count.ShouldBe(jobs, "nothing is left for a Job to do");

        // One that somebody else applied goes as well: nobody would look after it.
        await cluster.ApplyMirrorAsync("by-hand");
        await cluster.HelmAsync("uninstall", "peili");
        cluster.Jobs.Skip(jobs).ShouldBe(["peili-release 0"]);
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", "name")).ShouldBeEmpty("and their definition is still there");
        (await cluster.KubectlAsync("get", "deployments,services,serviceaccounts,networkpolicies,poddisruptionbudgets,roles,rolebindings,jobs", "-n", "peili-system", "-o", "name")).ShouldNotContain("peili");
        (await cluster.KubectlAsync("get", "clusterroles,clusterrolebindings", "-o", "name")).ShouldNotContain("peili");

        // What was kept is the release's again, and RegistryMirrors need no hook.
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--set-json", Mirror);
        cluster.Jobs.Count.ShouldBe(jobs + 1);
        (await cluster.HelmAsync("get", "manifest", "peili")).ShouldContain("templates/registrymirrors.yaml");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_rollback_gives_no_node_back_that_the_values_still_have(string helm)
    {
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--create-namespace", "--set-json", Mirror);
        var uid = await UidAsync(cluster);
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set-json", Mirror);
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.resolveTags=Always", "--set-json", "registryMirrors.later={}");

        await cluster.HelmAsync("rollback", "peili", "2");
        (await MirrorsAsync(cluster)).ShouldBe("registrymirror.peili.dev/default\n");
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.resolveTags}")).ShouldBe("WhenUpstreamDown");

        // A list in the values replaces the default list, which Helm 4 would extend.
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.loadedImages.prefixes={a.test}");
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", "jsonpath={..spec.loadedImages.prefixes[*]}")).ShouldBe("a.test");

        // The first revision does not have it: a Job created it. A failed upgrade with --atomic ends here, too.
        await cluster.HelmAsync("rollback", "peili", "1");
        (await UidAsync(cluster)).ShouldBe(uid);
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.resolveTags=Always");
        (await UidAsync(cluster)).ShouldBe(uid);
        (await ResolveTagsAsync()).ShouldBe("Always");

        // The first revision's values apply again, and the next upgrade is complete too.
        await cluster.HelmAsync("rollback", "peili", "1");
        (await ResolveTagsAsync()).ShouldBe("WhenUpstreamDown");
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set", "registryMirrors.default.resolveTags=Never");
        (await ResolveTagsAsync()).ShouldBe("Never");
        (await UidAsync(cluster)).ShouldBe(uid);

        Task<string> ResolveTagsAsync() => cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.resolveTags}");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task RegistryMirrors_go_with_their_values(string helm)
    {
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);
        const string Two = """registryMirrors={"first":{},"second":{"priority":5}}""";
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--create-namespace", "--set-json", Two);

        // A copy has the marks of its original, too.
        var copy = JsonNode.Parse(await cluster.KubectlAsync("get", "registrymirror", "first", "-o", "json"))!;
        copy["metadata"] = new JsonObject { ["name"] = "copy", ["annotations"] = copy["metadata"]!["annotations"]!.DeepClone() };
        await cluster.ApplyAsync(copy);

        // In the first upgrade as in a later one.
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set-json", """registryMirrors={"second":{},"third":{}}""");
        (await MirrorsAsync(cluster)).ShouldBe("registrymirror.peili.dev/copy\nregistrymirror.peili.dev/second\nregistrymirror.peili.dev/third\n");
        (await cluster.KubectlAsync("get", "registrymirror", "second", "-o", "jsonpath={.spec.priority}")).ShouldBe("0");
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--set-json", """registryMirrors={"third":{}}""");
        cluster.Jobs.Count.ShouldBe(5);

        // What came later is Helm's alone.
        await cluster.HelmAsync("upgrade", "peili", ChartCluster.Folder, "--reset-values");
        (await MirrorsAsync(cluster)).ShouldBe("registrymirror.peili.dev/copy\n");
        cluster.Jobs.Count.ShouldBe(5);

        await cluster.HelmAsync("rollback", "peili", "1");
        (await MirrorsAsync(cluster))
            .ShouldBe("registrymirror.peili.dev/copy\nregistrymirror.peili.dev/first\nregistrymirror.peili.dev/second\n");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task While_nodes_are_not_given_back_nothing_is_removed_and_the_same_command_goes_on(string helm)
    {
        await using var cluster = await ChartCluster.StartAsync(new Helm(helm), output);
        await cluster.HelmAsync("install", "peili", ChartCluster.Folder, "--create-namespace", "--set", "uninstall.timeout=1s");
        await cluster.ApplyMirrorAsync("default", "peili.dev/restore-nodes");

        var refused = await cluster.TryHelmAsync("uninstall", "peili");

        refused.ExitCode.ShouldNotBe(0);
        refused.Error.ShouldContain("peili-release");
        cluster.Said.ShouldContain("RegistryMirror default");
        (await cluster.KubectlAsync("get", "deployment", "peili-operator", "-n", "peili-system", "-o", "name")).ShouldContain("peili-operator");
        (await cluster.KubectlAsync("get", "job", "peili-release", "-n", "peili-system", "-o", "name")).ShouldContain("peili-release", customMessage: "to be looked at");

        await cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", new JsonObject { ["metadata"] = new JsonObject { ["finalizers"] = null } }.ToJsonString());
        await cluster.HelmAsync("uninstall", "peili");
        (await cluster.KubectlAsync("get", "deployments,jobs", "-n", "peili-system", "-o", "name")).ShouldBeEmpty();
    }

    private static Task<string> MirrorsAsync(ChartCluster cluster) => cluster.KubectlAsync("get", "registrymirrors", "-o", "name");

    private static Task<string> UidAsync(ChartCluster cluster) => cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.metadata.uid}");
}
