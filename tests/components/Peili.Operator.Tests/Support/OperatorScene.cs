using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Hosting;
using Peili.Operator.Simulation;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Support;

/// <summary>
/// The operator on a real API server, with nodes that are objects only and agents that are simulated. What controllers of Kubernetes would do to DaemonSets a stand-in does.
/// Everything goes when it is disposed, so that the next test finds an empty cluster.
/// </summary>
internal sealed class OperatorScene : IAsyncDisposable
{
    public const string Namespace = SharedControlPlane.Namespace;

    /// <summary>The startup taint that the operator is given besides its own.</summary>
    public const string StartupTaint = "example.com/starting";

    // As in its pods: it may do what config/rbac says, and no more.
    private static readonly Impersonation s_operator = new()
    {
        User = $"system:serviceaccount:{Namespace}:peili-operator",
        Groups = ["system:serviceaccounts", $"system:serviceaccounts:{Namespace}", "system:authenticated"],
    };

    private const string Mirrors = "apis/peili.dev/v1alpha1/registrymirrors";
    private const string Nodes = "api/v1/nodes";

    private readonly string _kubeConfig;
    private readonly ApiObjects _objects;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _background = [];
    private readonly string _name = $"test-{Guid.NewGuid():N}";
    private WebApplication? _operator;
    private int _lastNode;

    private OperatorScene(ApiFront api, string kubeConfig, ApiClient client, SimulatedAgents agents)
    {
        (Api, _kubeConfig, Client, Agents, DaemonSets) = (api, kubeConfig, client, agents, new SimulatedDaemonSets(client));
        _objects = new ApiObjects(new HttpClient { BaseAddress = api.Address });
    }

    /// <summary>What operator and tests talk to; it refuses the operator's writes where a test says so.</summary>
    public ApiFront Api { get; }

    public ApiClient Client { get; }

    public SimulatedAgents Agents { get; }

    public SimulatedDaemonSets DaemonSets { get; }

    /// <summary>What the running operator is made of.</summary>
    public IServiceProvider Services => _operator!.Services;

    /// <summary>How many writes the operator has made.</summary>
    public long Writes => Services.GetRequiredService<ClusterWriter>().Writes;

    /// <summary>What the operator takes for the time.</summary>
    public LeapingTime Time { get; } = new();

    /// <summary>The running operator's metrics listener.</summary>
    public Uri Metrics => MetricsOf(_operator!);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Uri MetricsOf(WebApplication replica) => new(replica.Urls.Single(url => url.StartsWith("https:", StringComparison.Ordinal)));

    public static async Task<OperatorScene> StartAsync(SharedControlPlane shared)
    {
        var api = await shared.GetAsync();

        // With Peili's own user agent, its writes would count as those of the chart's Jobs.
        var client = new ApiClient(Configuration(shared.KubeConfig), new ApiClientOptions { UserAgent = "administrator" });
        var scene = new OperatorScene(api, shared.KubeConfig, client, await SimulatedAgents.StartAsync(client, Namespace));
        scene.Agents.Time = scene.Time;
        scene._background.Add(scene.DaemonSets.RunAsync(scene._stopping.Token));
        await scene.StartOperatorAsync();
        return scene;
    }

    /// <summary>A client with Peili's own user agent, as the chart's Jobs have.</summary>
    public ApiClient CreateJobClient() => new(Configuration(_kubeConfig));

    /// <summary>Starts the operator; it leads when it is returned, unless another one does.</summary>
    public async Task StartOperatorAsync(Func<OperatorOptions, OperatorOptions>? change = null, Action<IServiceCollection>? replace = null)
    {
        _operator = BuildOperator(change, replace);
        await _operator.StartAsync(Cancellation);
    }

    /// <summary>Another replica of the operator.</summary>
    public WebApplication BuildOperator(Func<OperatorOptions, OperatorOptions>? change = null, Action<IServiceCollection>? replace = null)
    {
        change ??= options => options;
        var host = OperatorHost.Build(
            change(new OperatorOptions
            {
                Namespace = Namespace,
                AgentImage = "peili.dev/peili-agent:test",
                Identity = $"{_name}_{Guid.NewGuid():N}",
                ProbeAddress = new IPEndPoint(IPAddress.Loopback, 0),
                MetricsAddress = new IPEndPoint(IPAddress.Loopback, 0),
                StartupTaint = StartupTaint,
                LogLevel = LogLevel.Debug,

                // On a busy machine the API server can stall for longer than the default deadline.
                Election = new() { LeaseDuration = TimeSpan.FromSeconds(45), RenewDeadline = TimeSpan.FromSeconds(40) },
            }),
            Configuration(_kubeConfig, s_operator),
            services =>
            {
                services.AddSingleton<TimeProvider>(Time);
                replace?.Invoke(services);
            });
        host.Services.GetRequiredService<ILoggerFactory>();
        return host;
    }

    /// <summary>Advances the operator's clock from timer to timer, and waits after each until its queues are empty.</summary>
    public async Task AdvanceAsync(int seconds)
    {
        var minStep = TimeSpan.FromMilliseconds(250);
        var queues = Services.GetServices<ControllerQueue>().Select(queue => queue.Items).ToArray();
        var left = TimeSpan.FromSeconds(seconds);
        while (left > TimeSpan.Zero)
        {
            var untilNext = Math.Max((Time.UntilNextTimer ?? left).Ticks, minStep.Ticks);
            var step = TimeSpan.FromTicks(Math.Min(untilNext, left.Ticks));
            Time.Advance(step);
            left -= step;

            // Timers fire and watch events arrive during this round trip to the API server.
            await MirrorAsync();
            await Eventually.IsTrueAsync(() => queues.All(queue => queue.IsIdle), "the operator is idle");
        }
    }

    /// <summary>Stops the operator as SIGTERM does.</summary>
    public async Task StopOperatorAsync()
    {
        if (_operator is { } running)
        {
            _operator = null;
            await running.StopAsync(CancellationToken.None);
            await running.DisposeAsync();
        }
    }

    /// <summary>Adds a Linux node, by default one of kubeadm's, with an agent that is simulated.</summary>
    public async Task<SimulatedAgent> AddNodeAsync(
        string name, string runtime = "containerd://1.7.24", string kubelet = "v1.30.0", string? zone = null, bool isTainted = false,
        string notReady = "", string architecture = "amd64", string? taint = null, params (string Key, string Value)[] labels)
    {
        taint ??= isTainted ? Node.StartupTaint : null;
        var address = new IPAddress([127, 0, 7, (byte)Interlocked.Increment(ref _lastNode)]);
        var agent = Agents.Add(name, address);
        agent.NotReady = notReady;
        var labelled = new JsonObject { ["kubernetes.io/os"] = "linux", ["kubernetes.io/hostname"] = name };
        foreach (var (key, value) in labels.Concat(zone is null ? [] : [("topology.kubernetes.io/zone", zone)]))
        {
            labelled[key] = value;
        }

        var node = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Node",
            ["metadata"] = new JsonObject
            {
                ["name"] = name,
                ["labels"] = labelled,
                ["annotations"] = new JsonObject { ["kubeadm.alpha.kubernetes.io/cri-socket"] = "unix:///run/containerd/containerd.sock" },
            },
            ["spec"] = new JsonObject
            {
                ["taints"] = taint is null ? [] : new JsonArray(new JsonObject { ["key"] = taint, ["effect"] = "NoSchedule" }),
            },
            ["status"] = new JsonObject
            {
                ["nodeInfo"] = new JsonObject
                {
                    ["operatingSystem"] = "linux",
                    ["osImage"] = "Debian GNU/Linux 12",
                    ["containerRuntimeVersion"] = runtime,
                    ["kubeletVersion"] = kubelet,
                    ["architecture"] = architecture,
                    ["bootID"] = "",
                    ["kernelVersion"] = "",
                    ["kubeProxyVersion"] = "",
                    ["machineID"] = "",
                    ["systemUUID"] = "",
                },
                ["addresses"] = new JsonArray(new JsonObject { ["type"] = "InternalIP", ["address"] = $"{address}" }),
            },
        };
        agent.Flavor = kubelet.Contains("k3s", StringComparison.Ordinal) ? "k3s" : "kubeadm";
        await _objects.CreateAsync(Nodes, node, Cancellation);
        return agent;
    }

    /// <summary>A RegistryMirror on the port of the simulated agents, with this spec besides.</summary>
    public Task ApplyAsync(string name, JsonObject? spec = null)
    {
        spec = spec?.DeepClone().AsObject() ?? [];
        spec["ports"] = new JsonObject { ["peer"] = Agents.Port };
        var mirror = new JsonObject { ["apiVersion"] = "peili.dev/v1alpha1", ["kind"] = "RegistryMirror", ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = spec };
        return _objects.PutAsync(Mirrors, mirror, Cancellation);
    }

    public async Task<string> FeedKubectlAsync(string input, params string[] arguments) =>
        (await Command.RunAsync("kubectl", ["--kubeconfig", _kubeConfig, .. arguments], input, Cancellation)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");

    public Task<string> KubectlAsync(params string[] arguments) => FeedKubectlAsync("", arguments);

    public Task<RegistryMirror?> MirrorAsync(string name = "default") => Client.GetAsync(CrdKinds.RegistryMirror, new NamespacedName(null, name), Cancellation);

    public Task<NodeMirrorStatus?> StatusAsync(string node) => Client.GetAsync(CrdKinds.NodeMirrorStatus, new NamespacedName(null, node), Cancellation);

    public Task<Node?> NodeAsync(string name) => Client.GetAsync(Kinds.Node, new NamespacedName(null, name), Cancellation);

    public Task<DaemonSet?> DaemonSetAsync(string name) => Client.GetAsync(Kinds.DaemonSet, new NamespacedName(Namespace, name), Cancellation);

    /// <summary>Waits until a condition of a RegistryMirror has this status, and returns it.</summary>
    public async Task<Condition> ConditionAsync(string type, string status, string mirror = "default", string? reason = null)
    {
        Condition? found = null;
        RegistryMirror? last = null;
        await Eventually.IsTrueAsync(
            async () =>
            {
                last = await MirrorAsync(mirror);
                found = last?.Status?.Conditions.FirstOrDefault(condition => condition.Type == type);
                return found?.Status == status && (reason is null || found.Reason == reason) && found.ObservedGeneration == last!.Metadata.Generation;
            },
            $"{mirror} is {type}={status} {reason}");
        return found!;
    }

    /// <summary>Waits until a RegistryMirror is rolled out, and every node of it that can mirrors.</summary>
    public Task MirrorsAsync(string mirror = "default") => Eventually.IsTrueAsync(
        async () => await MirrorAsync(mirror) is { Status: { } status } found
            && status.Conditions.Any(condition => condition is { Type: "Ready", Status: "True" } && condition.ObservedGeneration == found.Metadata.Generation)
            && status.Nodes.Selected > 0 && status.Nodes.Ready == status.Nodes.Selected - status.Nodes.Unsupported,
        $"every node of {mirror} mirrors");

    /// <summary>Waits until this scene's operator has told of this, about an object of this name.</summary>
    public Task EventAsync(string reason, string name, string type = "Normal")
    {
        string[] events = [];
        return Eventually.IsTrueAsync(
            async () => (events = await EventsAsync()).Contains($"{type} {reason} {name}", StringComparer.Ordinal), $"an event {reason} about {name}", () => string.Join('\n', events));
    }

    /// <summary>What this scene's operator has told: type, reason and the object's name. Others had the same server before.</summary>
    public async Task<string[]> EventsAsync() =>
    [
        .. (await _objects.ListAsync("apis/events.k8s.io/v1/events", Cancellation))
            .Where(told => $"{told["reportingInstance"]}".StartsWith($"{_name}_", StringComparison.Ordinal))
            .Select(told => $"{told["type"]} {told["reason"]} {told["regarding"]?["name"]}"),
    ];

    /// <summary>Lets two minutes pass for a silent agent. They begin with the operator's first vain call, which a busy machine delays.</summary>
    public Task WaitOutAsync(string node) => Eventually.IsTrueAsync(
        async () =>
        {
            if ((await NodeAsync(node))!.Flavor == "cleanup")
            {
                return true;
            }

            Time.Leap(TimeSpan.FromSeconds(30));
            await Task.Delay(500, Cancellation);
            return false;
        },
        $"{node} is cleaned up");

    /// <summary>Waits until a pod is there, or gone.</summary>
    public Task PodIsAsync(string name, bool exists) => Eventually.IsTrueAsync(
        async () => await Client.GetAsync(Kinds.Pod, new NamespacedName(Namespace, name), Cancellation) is { Metadata.DeletionTimestamp: null } == exists,
        $"{name} is {(exists ? "there" : "not there")}");

    /// <summary>Ends a pod as its kubelet would report it.</summary>
    public Task EndPodAsync(string name, string phase, int exitCode, string message = "cannot restart", string? reason = null)
    {
        var terminated = new JsonObject { ["exitCode"] = exitCode, ["message"] = message, ["reason"] = reason };
        return SetPodAsync(name, phase, new JsonObject { ["terminated"] = terminated });
    }

    /// <summary>Has a pod wait, as its kubelet would report it.</summary>
    public Task HoldPodAsync(string name, string reason) => SetPodAsync(name, "Pending", new JsonObject { ["waiting"] = new JsonObject { ["reason"] = reason } });

    /// <summary>A pod such as the DaemonSet controller makes, which waits on a node for this reason.</summary>
    /// <param name="node">The node.</param>
    /// <param name="reason">As kubelet reports it.</param>
    /// <param name="fields">Of its container, as JSON without the braces.</param>
    public async Task AddAgentPodAsync(string node, string reason, string fields = "\"args\": []")
    {
        await FeedKubectlAsync(
            $$$"""
            {
              "apiVersion": "v1", "kind": "Pod",
              "metadata": {
                "name": "agent-{{{node}}}", "namespace": "{{{Namespace}}}",
                "labels": {
                  "app.kubernetes.io/name": "peili-agent", "app.kubernetes.io/part-of": "peili", "app.kubernetes.io/managed-by": "peili-operator",
                  "peili.dev/mirror": "default", "peili.dev/flavor": "kubeadm"
                }
              },
              "spec": {"nodeName": "{{{node}}}", "containers": [{"name": "agent", "image": "registry.test/wrong:1", {{{fields}}} }]}
            }
            """,
            "create",
            "--validate=false",
            "-f",
            "-");
        await HoldPodAsync($"agent-{node}", reason);
    }

    /// <summary>Adds the pod of an agent that runs and is ready.</summary>
    public async Task AddReadyAgentPodAsync(string node)
    {
        var key = new NamespacedName(Namespace, $"agent-{node}");
        await AddAgentPodAsync(node, "ContainerCreating");
        await SetPodAsync(key.Name, "Running", new JsonObject { ["running"] = new JsonObject() });
        var ready = JsonNode.Parse("""{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}""")!.AsObject();
        await Client.PatchAsync(Kinds.Pod, key, Patch.Merge(ready), Cancellation, "status");
    }

    /// <summary>Removes a pod, as its kubelet does when it has ended.</summary>
    public Task RemovePodAsync(string name) => KubectlAsync("delete", "pod", name, "-n", Namespace, "--grace-period=0", "--force", "--ignore-not-found");

    /// <summary>Waits until a node is ready in its NodeMirrorStatus.</summary>
    public Task NodeIsReadyAsync(string node) => Eventually.IsTrueAsync(
        async () => (await StatusAsync(node))?.Status?.Conditions.Any(condition => condition is { Type: "Ready", Status: "True" }) == true, $"{node} is ready");

    public async ValueTask DisposeAsync()
    {
        try
        {
            await RemoveMirrorsAsync();
        }
        finally
        {
            // Otherwise this scene's operator and stand-in would act in the next tests.
            await StopOperatorAsync();
            await _stopping.CancelAsync();
        }

        await Task.WhenAll(_background);
        string[] left =
        [
            $"apis/apps/v1/namespaces/{Namespace}/daemonsets", $"apis/coordination.k8s.io/v1/namespaces/{Namespace}/leases",
            .. new[] { "events", "secrets", "configmaps", "services", "serviceaccounts", "pods" }.Select(kind => $"api/v1/namespaces/{Namespace}/{kind}"),
            "apis/peili.dev/v1alpha1/nodemirrorstatuses", "apis/peili.dev/v1alpha1/imagesets", "apis/peili.dev/v1alpha1/loadedimages",
        ];
        foreach (var path in left)
        {
            await _objects.DeleteAllAsync(path);
        }

        _objects.Dispose();
        await Agents.DisposeAsync();
        Client.Dispose();
        _stopping.Dispose();
    }

    private async Task RemoveMirrorsAsync()
    {
        // With the operator still there: it lets RegistryMirrors go.
        await _objects.DeleteAllAsync(Mirrors);
        await _objects.DeleteAllAsync(Nodes);
        if (_operator is null)
        {
            await StartOperatorAsync();
        }

        await Eventually.IsTrueAsync(
            async () =>
            {
                // Again, for a server whose definition has just changed lists none of them for a moment.
                await _objects.DeleteAllAsync(Mirrors);
                return (await Client.ListAsync(CrdKinds.RegistryMirror, new ListOptions(), CancellationToken.None)).Items.Count == 0;
            },
            "every RegistryMirror is gone");
    }

    private static ClusterConfiguration Configuration(string kubeConfig, Impersonation? impersonation = null)
    {
        var configuration = ClusterConfiguration.Build(KubeConfig.Load(kubeConfig));
        configuration.Impersonation = impersonation;
        return configuration;
    }

    private Task<Pod?> SetPodAsync(string name, string phase, JsonObject state) => Client.PatchAsync(
        Kinds.Pod,
        new NamespacedName(Namespace, name),
        Patch.Merge(new JsonObject
        {
            ["status"] = new JsonObject
            {
                ["phase"] = phase,
                ["containerStatuses"] = new JsonArray(new JsonObject { ["name"] = "agent", ["ready"] = false, ["restartCount"] = 0, ["image"] = "", ["imageID"] = "", ["state"] = state }),
            },
        }),
        Cancellation,
        "status");
}
