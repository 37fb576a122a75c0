using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>The chart in a git repository, under real Argo CD with the settings of docs/gitops.md. Part of <c>make test-all</c>.</summary>
[RunsAlone]
public sealed class ArgoCdTests(ITestOutputHelper output)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_change_arrives_a_revert_mends_a_bad_one_and_deletion_leaves_clean_nodes()
    {
        Assert.SkipWhen(ArgoCd.WhyNot is not null, ArgoCd.WhyNot ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: 2);
        await using var argo = await ArgoCd.StartAsync(cluster, ReadHealthChecks());
        try
        {
            await WalkAsync(cluster, argo);
        }
        finally
        {
            output.WriteLine($"{argo.Logs}\n{await cluster.KubectlAsync("get", "applications", "-A", "-o", "yaml")}");
        }
    }

    private static async Task WalkAsync(RealCluster cluster, ArgoCd argo)
    {
        var untouched = cluster.ReadHosts();
        var repository = Directory.CreateDirectory(Path.Combine(cluster.Machines.Directory, "gitops")).FullName;
        await RunAsync($"cp -r '{Checkout.PathOf("config", "chart")}' chart && git init --quiet --initial-branch=main");

        var inspecting = await CommitAsync("{mode: Inspect}");
        await argo.ApplyAsync(ApplicationOf(repository));
        await WaitForAsync(inspecting, "Healthy");
        cluster.ReadHosts().ShouldBe(untouched);

        await WaitForAsync(await CommitAsync("{mode: Mirror}"), "Healthy");
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "nodemirrorstatus", "--all", "--timeout=300s");
        cluster.ReadHosts().ShouldNotBe(untouched);

        await WaitForAsync(await CommitAsync("{mode: Mirror, agent: {image: 'mistyped.test/agent:1'}}"), "Degraded");
        await WaitForAsync(await CommitAsync("{mode: Mirror}"), "Healthy");
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.agent.image}")).ShouldBeEmpty();

        await cluster.KubectlAsync("delete", "application", "peili", "-n", ArgoCd.Namespace, "--timeout=300s");
        cluster.ReadHosts().ShouldBe(untouched);
        (await cluster.KubectlAsync("get", "deployments,daemonsets,jobs", "-n", "peili-system", "-o", "name")).ShouldBeEmpty();

        async Task<string> RunAsync(string script) =>
            (await Command.RunAsync("sh", ["-ec", $"cd \"$0\" && {script}", repository], "", Cancellation)).OutputOrThrow(script).Trim();

        async Task<string> CommitAsync(string spec)
        {
            await File.WriteAllTextAsync(Path.Combine(repository, "chart/site.yaml"), $"registryMirrors:\n  default: {spec}", Cancellation);
            await RunAsync("git add . && git -c user.name=test -c user.email=test@peili.test -c commit.gpgsign=false commit -qm values");
            return await RunAsync("git rev-parse HEAD");
        }

        Task WaitForAsync(string commit, string health)
        {
            const string Fields = "jsonpath={.status.sync.revision} {.status.sync.status} {.status.health.status}";
            string[] query = ["get", "application", "peili", "-n", ArgoCd.Namespace, "-o", Fields];
            var wanted = $"{commit} Synced {health}";
            return RealCluster.IsTrueAsync(async () => await cluster.KubectlAsync(query) == wanted, wanted);
        }
    }

    private static string ApplicationOf(string repository) => $$"""
        apiVersion: argoproj.io/v1alpha1
        kind: Application
        metadata: {name: peili, finalizers: [resources-finalizer.argocd.argoproj.io]}
        spec:
          project: default
          source: {repoURL: "file://{{repository}}", targetRevision: main, path: chart, helm: {valueFiles: [site.yaml]} }
          destination: {server: "https://kubernetes.default.svc", namespace: peili-system}
          syncPolicy:
            automated: {prune: true, selfHeal: true}
            syncOptions: [CreateNamespace=true]
            retry: {limit: 5, refresh: true}
        """;

    private static string ReadHealthChecks()
    {
        var blocks = File.ReadAllText(Checkout.PathOf("docs", "gitops.md")).Split("```");
        return blocks.Single(block => block.StartsWith("yaml\ndata:", StringComparison.Ordinal))["yaml\n".Length..];
    }
}
