using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>A cluster with Peili's images on every node, and what tests do with it.</summary>
internal sealed class RealCluster : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(5);

    private RealCluster(KubernetesCluster kubernetes)
    {
        Kubernetes = kubernetes;
        EndedPods = new EndedPods(async arguments => (await kubernetes.KubectlAsync(arguments)).OutputOrThrow("kubectl"));
    }

    public EndedPods EndedPods { get; }

    public KubernetesCluster Kubernetes { get; }

    public LocalCluster.Cluster Machines => Kubernetes.Machines;

    public IReadOnlyList<KubernetesNode> Nodes => Kubernetes.Nodes;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts the nodes. Where there can be none, the test is skipped.</summary>
    public static async Task<RealCluster> StartAsync(KubernetesNodeOptions? node = null, int nodes = 3, bool importsImages = true)
    {
        Assert.SkipWhen(KubernetesCluster.WhyNot() is not null, KubernetesCluster.WhyNot() ?? "");

        // Debian's packages, of which the images' base is made, may be out of reach.
        var images = await PackedImages.PackAsync(Cancellation);
        Assert.SkipWhen(images.WhyNot is not null, images.WhyNot ?? "");
        var cluster = new RealCluster(await KubernetesCluster.StartAsync(new KubernetesClusterOptions { Nodes = nodes, Node = node ?? new KubernetesNodeOptions() }, Cancellation));
        foreach (var archive in importsImages ? images.Archives : [])
        {
            await cluster.Kubernetes.ImportAsync(archive, Cancellation);
        }

        return cluster;
    }

    /// <summary>For the next test of a shared cluster: the registry runs, and so many nodes take pods. The newest nodes go first.</summary>
    public async Task RestoreNodesAsync(int count)
    {
        await Machines.Upstream.StartAsync(Cancellation);
        while (Nodes.Count > count)
        {
            await RemoveNodeAsync(Nodes[^1]);
        }

        while (Nodes.Count < count)
        {
            await Kubernetes.AddNodeAsync(cancellationToken: Cancellation);
        }

        await KubectlAsync(["uncordon", .. Nodes.Select(node => node.Name)]);
    }

    /// <summary>Removes a node with its pods, which Kubernetes would collect only after a minute.</summary>
    public async Task RemoveNodeAsync(KubernetesNode node)
    {
        await Kubernetes.RemoveNodeAsync(node, Cancellation);
        await KubectlAsync("delete", "pods", "-A", $"--field-selector=spec.nodeName={node.Name}", "--force", "--ignore-not-found");
    }

    /// <summary>Installs the operator as README says for this server.</summary>
    /// <param name="config">The folder of the manifests; this release's where none is given.</param>
    public async Task InstallAsync(string? config = null)
    {
        await KubectlAsync("apply", "-k", Path.Combine(config ?? LocalCluster.Checkout.PathOf("config"), KubernetesCluster.Release.Manifests));
        await KubectlAsync("rollout", "status", "-n", "peili-system", "deployment/peili-operator", "--timeout=180s");
    }

    public async Task ApplyMirrorAsync(string name, JsonObject? spec = null)
    {
        var mirror = new JsonObject { ["apiVersion"] = "peili.dev/v1alpha1", ["kind"] = "RegistryMirror", ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = spec ?? [] };
        (await Kubernetes.KubectlAsync(["apply", "-f", "-"], mirror.ToJsonString(), Cancellation)).OutputOrThrow("kubectl apply");
    }

    public async Task WaitUntilReadyAsync(string name = "default")
    {
        try
        {
            await KubectlAsync("wait", "--for=condition=Ready", $"registrymirror/{name}", $"--timeout={s_patience.TotalSeconds:0}s");
        }
        catch (InvalidOperationException exception)
        {
            throw new InvalidOperationException($"{exception.Message}\n{await DescribeAsync()}", exception);
        }
    }

    public async Task<string> KubectlAsync(params string[] arguments) =>
        (await Kubernetes.KubectlAsync(arguments, Cancellation)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");

    /// <summary>Returns the path of a kubeconfig for the control plane's machine, which also reaches the registry.</summary>
    public async Task<string> WriteInsideKubeConfigAsync()
    {
        var path = $"{Kubernetes.KubeConfig}.inside";
        var server = $"--server=https://{Kubernetes.ControlPlaneMachine.Address}:6443";
        var name = await KubectlAsync("config", "view", "-o", "jsonpath={.clusters[0].name}");
        File.Copy(Kubernetes.KubeConfig, path, overwrite: true);
        await KubectlAsync("config", "set-cluster", name, server, $"--kubeconfig={path}");
        return path;
    }

    /// <summary>Runs Helm for the release's namespace.</summary>
    public async Task HelmAsync(Helm helm, params string[] arguments)
    {
        var result = await helm.RunAsync([.. arguments, "--namespace", "peili-system"], Cancellation, Kubernetes.KubeConfig);
        result.ExitCode.ShouldBe(0, $"helm {string.Join(' ', arguments)}: {result.Output}{result.Error}\n{(result.ExitCode == 0 ? "" : await DescribeAsync())}");
    }

    /// <summary>The plugin of <c>make build</c>, as a real kubectl finds and runs it.</summary>
    public async Task<CommandResult> PluginAsync(params string[] arguments)
    {
        var programs = LocalCluster.Checkout.PathOf("artifacts", "bin");
        File.Exists(Path.Combine(programs, "kubectl-peili")).ShouldBeTrue("make build publishes kubectl-peili there");
        return await Command.RunAsync(
            "env", [$"KUBECONFIG={Kubernetes.KubeConfig}", $"PATH={programs}:{Environment.GetEnvironmentVariable("PATH")}", "kubectl", "peili", .. arguments], "", Cancellation);
    }

    /// <summary>The kubectl that was built with this server.</summary>
    public async Task<string> OldKubectlAsync(string input, params string[] arguments) =>
        (await Command.RunAsync(KubernetesCluster.OldKubectl, [$"--kubeconfig={Kubernetes.KubeConfig}", .. arguments], input, Cancellation)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");

    /// <summary>Has a node's containerd pull an image. The first attempt must succeed.</summary>
    public async Task PullAsync(int node, string reference, NetworkCredential? login = null)
    {
        var pull = await Nodes[node].Containerd.PullAsync(reference, login, timeout: null, Cancellation);
        if (!pull.Succeeded)
        {
            Assert.Fail($"{reference} on {Nodes[node].Name}: {pull.Error}\n{await DescribeAsync()}");
        }
    }

    /// <summary>Waits until <c>locate</c> on a node names the first node, for the image's tag and each of its blobs.</summary>
    public Task WaitAnnouncedAsync(int node, PushedImage image, int? operationsPort = null) =>
        WaitAnnouncedAsync(node, Nodes[0].Name, image.References, operationsPort);

    /// <summary>Waits until <c>locate</c> on a node names a holder, for each tag or digest, and until each tag has its grant.</summary>
    public async Task WaitAnnouncedAsync(int node, string holder, IEnumerable<string> references, int? operationsPort = null)
    {
        using var client = Nodes[node].Machine.CreateHttpClient();
        foreach (var reference in references)
        {
            await IsTrueAsync(
                async () => (await ReadAsync($"locate?ref={reference}")).IsAnnouncedBy(holder), $"{Nodes[node].Name} finds {reference}");
        }

        foreach (var name in CopiesAnswer.NamesAmong(references))
        {
            await IsTrueAsync(async () => !(await ReadAsync($"copies?ref={name}")).LacksGrant(), $"{name} has a grant");
        }

        async Task<JsonElement> ReadAsync(string pathAndQuery)
        {
            var url = new Uri($"http://127.0.0.1:{operationsPort ?? AgentProcess.OperationsEndpoint.Port}/{pathAndQuery}");
            return JsonElement.Parse(await client.GetStringAsync(url, Cancellation));
        }
    }

    /// <summary>Fails if kubelet had to repeat a pull for one of these workloads, unless its own rate limit was the cause.</summary>
    public async Task ShouldHaveNoFailedPullAsync(IEnumerable<string> workloads)
    {
        const string podAndMessage = """jsonpath={range .items[*]}{.involvedObject.name}- {.message}{"\n"}{end}""";
        var events = await KubectlAsync("get", "events", "--field-selector=reason=Failed", "-o", podAndMessage);
        events.Split('\n')
            .Where(line => line.Contains("Failed to pull", StringComparison.Ordinal) && !line.Contains("QPS", StringComparison.Ordinal))
            .Where(line => workloads.Any(name => line.StartsWith($"{name}-", StringComparison.Ordinal)))
            .ShouldBeEmpty();
    }

    /// <summary>Every file below every node's /etc/containerd, with its content.</summary>
    public IReadOnlyList<string> ReadHosts() => [.. Nodes.SelectMany(ReadHosts)];

    /// <summary>Every file below a node's /etc/containerd, with its content.</summary>
    public IReadOnlyList<string> ReadHosts(KubernetesNode node) => Path.Combine(node.Directory, "etc/containerd") is var folder && Directory.Exists(folder)
        ? [.. Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Select(path => $"{path} {(File.Exists(path) ? File.ReadAllText(path) : "")}").Order(StringComparer.Ordinal)]
        : [];

    /// <summary>A value of a Secret's data.</summary>
    public async Task<string> DecodedAsync(string kind, string name, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String(await KubectlAsync("get", kind, name, "-n", "peili-system", "-o", $"jsonpath={{.data.{key}}}")));

    /// <summary>Waits for what comes about sooner or later; the bound only says when to give up.</summary>
    public static async Task IsTrueAsync(Func<Task<bool>> condition, string what)
    {
        // Pauses grow to four seconds: each look runs kubectl, which takes the processor from what is waited for.
        var start = Stopwatch.GetTimestamp();
        for (var round = 1; !await condition(); round++)
        {
            Stopwatch.GetElapsedTime(start).ShouldBeLessThan(s_patience, what);
            await Task.Delay(Math.Min(400 * round, 4000), Cancellation);
        }
    }

    /// <summary>What a person would look at when something is wrong.</summary>
    public async Task<string> DescribeAsync()
    {
        var texts = new List<string>();
        foreach (var arguments in new[]
        {
            "get pods -A -o wide", "get registrymirror,nodemirrorstatus -o yaml", "describe pods -n peili-system", "logs -n peili-system -l app.kubernetes.io/component=operator --tail=60",
            "logs -n peili-system -l app.kubernetes.io/name=peili-agent --tail=30",
        })
        {
            texts.Add($"--- kubectl {arguments}\n{(await Kubernetes.KubectlAsync(arguments.Split(' '), Cancellation)).Output}");
        }

        return string.Join('\n', texts);
    }

    public async ValueTask DisposeAsync()
    {
        await using (Kubernetes)
        {
            await EndedPods.ReportAsync();
        }
    }
}
