using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>
/// Argo CD's real controller and repo server, as processes beside the API server. Its two definitions are stand-ins without a schema.
/// </summary>
internal sealed class ArgoCd : IAsyncDisposable
{
    public const string Namespace = "argocd";

    private const string Objects = """
        {apiVersion: v1, kind: Secret, metadata: {name: argocd-secret}, stringData: {server.secretkey: unused}}
        ---
        apiVersion: argoproj.io/v1alpha1
        kind: AppProject
        metadata: {name: default}
        spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}], clusterResourceWhitelist: [{group: "*", kind: "*"}]}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: argocd-cm, labels: {app.kubernetes.io/part-of: argocd}}
        """;

    private readonly KubernetesCluster _cluster;
    private readonly List<MachineProcess> _processes = [];

    private ArgoCd(KubernetesCluster cluster) => _cluster = cluster;

    public static string? WhyNot => Client.ArgoCd.WhyNot ?? Client.Redis.WhyNot ?? Helm.Three.WhyNot;

    /// <summary>The end of each process's log.</summary>
    public string Logs => string.Join('\n', _processes.Select(process => $"{process.Output}{process.Error}"));

    private string Home => Path.Combine(_cluster.Machines.Directory, "argocd");

    private string KubeConfig => Path.Combine(Home, "kubeconfig");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <param name="cluster">The cluster that it runs in and deploys to.</param>
    /// <param name="settings">The field <c>data</c> of its ConfigMap, as YAML.</param>
    public static async Task<ArgoCd> StartAsync(RealCluster cluster, string settings)
    {
        var argo = new ArgoCd(cluster.Kubernetes);
        await cluster.KubectlAsync("create", "namespace", Namespace);
        await argo.ApplyAsync($"{DefinitionOf("Application")}\n---\n{DefinitionOf("AppProject")}");
        await cluster.KubectlAsync("wait", "--for=condition=Established", "crd/applications.argoproj.io", "crd/appprojects.argoproj.io");
        await argo.ApplyAsync($"{Objects}\n{settings}");

        // They run on the control plane's machine, and listen on its loopback.
        Directory.CreateDirectory(argo.Home);
        File.Copy(cluster.Kubernetes.KubeConfig, argo.KubeConfig);
        var server = $"--server=https://{cluster.Kubernetes.ControlPlaneMachine.Address}:6443";
        await cluster.KubectlAsync("config", "set-cluster", "local", server, $"--kubeconfig={argo.KubeConfig}");
        string[] cache = ["--redis=127.0.0.1:6379"];
        await argo.RunAsync(Client.Redis, "", ["--save", "", "--bind", "127.0.0.1"]);
        await argo.RunAsync(Client.ArgoCd, "argocd-repo-server", [.. cache, "--address=127.0.0.1", "--revision-cache-expiration=1s"]);
        await argo.RunAsync(
            Client.ArgoCd,
            "argocd-application-controller",
            [.. cache, $"--namespace={Namespace}", "--repo-server=127.0.0.1:8081", "--app-resync=5", "--app-resync-jitter=0"]);
        return argo;
    }

    public async Task ApplyAsync(string objects) =>
        (await _cluster.KubectlAsync(["apply", "-n", Namespace, "-f", "-"], objects, Cancellation)).OutputOrThrow("kubectl apply");

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }
    }

    private static string DefinitionOf(string kind) => $$"""
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: {{kind.ToLowerInvariant()}}s.argoproj.io}
        spec:
          group: argoproj.io
          scope: Namespaced
          names: {kind: {{kind}}, plural: {{kind.ToLowerInvariant()}}s}
          versions:
          - name: v1alpha1
            served: true
            storage: true
            schema:
              openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
        """;

    private async Task RunAsync(Client client, string server, string[] arguments)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ARGOCD_BINARY_NAME"] = server,
            ["ARGOCD_FAKE_IN_CLUSTER"] = "true",
            ["ARGOCD_GPG_ENABLED"] = "false",
            ["ARGOCD_ASK_PASS_SOCK"] = Path.Combine(Home, "ask-pass.sock"),
            ["KUBECONFIG"] = KubeConfig,
            ["HOME"] = Home,
            ["TMPDIR"] = Home,
            ["NO_PROXY"] = "*",
            ["PATH"] = $"{Path.GetDirectoryName(Helm.Three.Program)}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        _processes.Add(await _cluster.ControlPlaneMachine.StartProcessAsync(client.Program, arguments, variables, null, Cancellation));
    }
}
