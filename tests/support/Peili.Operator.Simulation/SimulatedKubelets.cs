using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Simulation;

/// <summary>Does with the pods of ImageSets what kubelets would, and tells the simulated agents what came of it. It stands in for nodes, to inject what goes wrong on them.</summary>
internal sealed class SimulatedKubelets : IAsyncDisposable
{
    private readonly ApiClient _client;
    private readonly SimulatedAgents _agents;
    private readonly ConcurrentDictionary<string, bool> _pods = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public SimulatedKubelets(ApiClient client, SimulatedAgents agents)
    {
        (_client, _agents) = (client, agents);
        _running = RunAsync(_stopping.Token);
    }

    /// <summary>The images of the registry, and the digit that their digests consist of.</summary>
    public ConcurrentDictionary<string, char> Registry { get; } = new();

    /// <summary>Nodes whose disk is full: their kubelet evicts every pod.</summary>
    public ConcurrentDictionary<string, bool> FullDisks { get; } = new();

    /// <summary>Time between two looks at the pods.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether pulls end.</summary>
    public bool Pulls { get; set; } = true;

    /// <summary>The number of pods that there ever were.</summary>
    public int AllPods => _pods.Count;

    /// <summary>The largest number of pods that there were at once.</summary>
    public int MostPods { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                var pods = (await _client.ListAsync(
                    ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true), new ListOptions { Namespace = _agents.Namespace, LabelSelector = PullPod.SetLabel }, cancellationToken)).Items;
                MostPods = Math.Max(MostPods, pods.Count);
                foreach (var pod in pods)
                {
                    _pods[pod.Metadata.Uid!] = true;
                }

                foreach (var pod in Pulls ? pods : [])
                {
                    await RunAsync(pod, cancellationToken);
                }
            }
            catch (ApiException)
            {
                // The pod went meanwhile.
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            await Task.Delay(Period, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync(ApiObject pod, CancellationToken cancellationToken)
    {
        var (spec, before) = (pod.Unknown!["spec"], pod.Unknown["status"]);
        if (before.TryGetProperty("containerStatuses", out _) || before.GetProperty("phase").GetString() == "Failed")
        {
            return;
        }

        var node = spec.GetProperty("nodeName").GetString()!;
        var status = FullDisks.ContainsKey(node)
            ? new JsonObject { ["phase"] = "Failed", ["reason"] = "Evicted", ["message"] = "The node had condition: [DiskPressure]." }
            : new JsonObject { ["containerStatuses"] = new JsonArray([.. spec.GetProperty("containers").EnumerateArray().Select(container => StatusOf(node, container))]) };
        await _client.PatchAsync(Kinds.Pod, pod.Key, Patch.Merge(new JsonObject { ["status"] = status }), cancellationToken, "status");
    }

    private JsonObject StatusOf(string node, JsonElement container)
    {
        var image = container.GetProperty("image").GetString()!;
        return new JsonObject
        {
            ["name"] = container.GetProperty("name").GetString(),
            ["image"] = image,
            ["imageID"] = "",
            ["ready"] = false,
            ["restartCount"] = 0,
            ["state"] = Pull(node, image)
                ? new JsonObject { ["terminated"] = new JsonObject { ["exitCode"] = 0, ["reason"] = "Completed" } }
                : new JsonObject { ["waiting"] = new JsonObject { ["reason"] = "ErrImagePull", ["message"] = $"rpc error: code = NotFound desc = failed to resolve reference \"{image}\": not found" } },
        };
    }

    private bool Pull(string node, string image)
    {
        var agent = _agents.Of(node);

        // Agents serve what the operator tells them to keep, as long as they have their node. By digest a node has an image under that name alone.
        var digit = Registry.TryGetValue(image.Split('@')[0], out var found) ? found
            : agent.Watched.Kept.Contains(image) ? _agents.All.Where(other => !other.IsReleased).Max(other => other.Images.GetValueOrDefault(image))
            : default;
        if (digit == default)
        {
            return false;
        }

        agent.Change(each => each.Images[image] = digit);
        return true;
    }
}
