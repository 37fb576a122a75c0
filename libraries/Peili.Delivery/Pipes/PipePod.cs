using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Delivery.Pipes;

/// <summary>A pod that connects <c>exec</c> to the socket of its node's containerd. Disposing deletes the pod and its ConfigMap.</summary>
internal sealed class PipePod : IAsyncDisposable
{
    public const string Container = "pipe";

    /// <summary>A healthy pod runs within this time. After it the pod is polled less often, and its events are read this often.</summary>
    private static readonly TimeSpan s_usualStart = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan s_firstInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    /// <summary>kubelet lists its images every 30 s, and reports them within 10 s.</summary>
    private static readonly TimeSpan s_imageTimeout = TimeSpan.FromSeconds(50);

    private readonly ApiClient _client;
    private readonly PipeTarget _target;
    private readonly NamespacedName _key;

    private PipePod(ApiClient client, PipeTarget target, NamespacedName key)
    {
        _client = client;
        _target = target;
        _key = key;
    }

    /// <summary>Starts a pod in an image that the node has, and waits until it runs.</summary>
    /// <exception cref="DeliveryException">It does not run. Nothing is left behind.</exception>
    public static async Task<PipePod> StartAsync(ApiClient client, PipeTarget target, CancellationToken cancellationToken)
    {
        var carriers = new CarrierImages(client, target);
        var candidate = await carriers.NextPodAsync(cancellationToken);
        while (true)
        {
            var manifest = candidate ?? await PipeAdmission.FindAsync(client, target, CarrierImages.Placeholder, cancellationToken);
            var pod = new PipePod(client, target, manifest.Key);
            var isRunning = false;
            try
            {
                await pod.CreateAsync(manifest, cancellationToken);

                // The placeholder never runs. Its sandbox does, and only from then on can kubelet list the sandbox image.
                isRunning = await pod.WaitUntilRunningAsync(cancellationToken);
                if (isRunning)
                {
                    return pod;
                }

                candidate = await pod.WaitForAnotherImageAsync(carriers, cancellationToken);
            }
            finally
            {
                await (isRunning ? ValueTask.CompletedTask : pod.DisposeAsync());
            }
        }
    }

    /// <summary>Deletes the pods that an earlier process of this owner left. Kubernetes then deletes their ConfigMaps.</summary>
    public static async Task DeleteLeftoversAsync(ApiClient client, string inNamespace, string owner, CancellationToken cancellationToken)
    {
        var leftovers = new ListOptions { Namespace = inNamespace, LabelSelector = $"{PipeAdmission.OwnerLabel}={owner}" };
        foreach (var pod in (await client.ListAsync(CoreKinds.Pod, leftovers, cancellationToken)).Items)
        {
            await client.DeleteAsync(CoreKinds.Pod, pod.Key, cancellationToken);
        }
    }

    /// <summary>Opens a connection to containerd.</summary>
    public Task<Stream> ConnectAsync(CancellationToken cancellationToken) =>
        _client.ExecAsync(_key, Container, ["/peili-pipe/pipe", "connect"], cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _client.DeleteAsync(CoreKinds.Pod, _key, CancellationToken.None);
        await _client.DeleteAsync(CoreKinds.ConfigMap, _key, CancellationToken.None);
    }

    /// <summary>The pod comes first and owns the ConfigMap, so that a crash never leaves a ConfigMap alone.</summary>
    private async Task CreateAsync(ApiObject manifest, CancellationToken cancellationToken)
    {
        var pod = await _client.CreateAsync(CoreKinds.RawPod, manifest, cancellationToken);
        var program = new JsonObject
        {
            ["immutable"] = true,
            ["binaryData"] = new JsonObject { ["pipe"] = Convert.ToBase64String(PipeProgram.For(_target.Node.Architecture)) },
        };
        var owner = new OwnerReference { ApiVersion = "v1", Kind = "Pod", Name = _key.Name, Uid = pod.Metadata.Uid! };
        var configMap = program.Deserialize(CoreKinds.ConfigMap.TypeInfo)! with
        {
            Metadata = manifest.Metadata with { OwnerReferences = [owner] },
        };
        await _client.CreateAsync(CoreKinds.ConfigMap, configMap, cancellationToken);
    }

    /// <summary>Returns false if the node turns out to lack the image, or may not use it without credentials.</summary>
    private async Task<bool> WaitUntilRunningAsync(CancellationToken cancellationToken)
    {
        var start = TimeProvider.System.GetTimestamp();
        var nextEventCheck = s_usualStart;
        while (true)
        {
            var waited = TimeProvider.System.GetElapsedTime(start);
            await Task.Delay(waited < s_usualStart ? s_firstInterval : s_interval, cancellationToken);
            var pod = await _client.GetAsync(CoreKinds.Pod, _key, cancellationToken) ?? throw DoesNotStart("it was deleted");
            var isRunning = pod.Status?.ContainerStatuses?.Any(status => status is { Name: Container, State.Running: not null }) == true;
            if (isRunning || pod.LacksImage)
            {
                return isRunning;
            }

            if (pod.Status?.Phase is "Failed" or "Succeeded")
            {
                throw DoesNotStart(pod.Trouble ?? "it ended");
            }

            if (waited >= nextEventCheck)
            {
                nextEventCheck = waited + s_usualStart;
                var node = await _client.GetAsync(CoreKinds.Node, _target.Node.Key, cancellationToken)
                    ?? throw new DeliveryException($"the node {_target.Node.Name} was deleted");
                if (node.IsUnreachable)
                {
                    throw DoesNotStart("the node is unreachable");
                }

                ThrowIfStuck(pod, await ReadWarningAsync(cancellationToken), waited);
            }
        }
    }

    /// <summary>Only events tell of volumes and sandboxes.</summary>
    private void ThrowIfStuck(Pod pod, string? warning, TimeSpan waited)
    {
        if (warning?.Contains("hostPath type check failed", StringComparison.Ordinal) == true)
        {
            throw new DeliveryException(
                $"{_target.Node.Name} has no socket of containerd at {_target.Socket}. Set spec.containerd.socketPath of its "
                + "RegistryMirror, or --containerd-socket of kubectl peili install");
        }

        if (waited > s_imageTimeout && IsAboutSandboxImage(warning))
        {
            throw NoUsableImage(warning);
        }

        if (waited > s_startTimeout)
        {
            throw DoesNotStart(pod.Trouble ?? warning ?? "kubelet has not reported it");
        }
    }

    private async Task<ApiObject> WaitForAnotherImageAsync(CarrierImages carriers, CancellationToken cancellationToken)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < s_imageTimeout)
        {
            if (await carriers.NextPodAsync(cancellationToken) is { } manifest)
            {
                return manifest;
            }

            await Task.Delay(s_interval * 2, cancellationToken);
        }

        throw NoUsableImage(await ReadWarningAsync(cancellationToken));
    }

    private static bool IsAboutSandboxImage(string? warning) => warning?.Contains("sandbox image", StringComparison.Ordinal) == true;

    private DeliveryException NoUsableImage(string? warning)
    {
        var remedy = IsAboutSandboxImage(warning)
            ? "A pod needs at least the sandbox image. Import that on the node"
            : "The copy needs an image that runs without a pull secret";
        var cause = warning is null ? "" : $" ({warning})";
        return new DeliveryException($"{_target.Node.Name} lists no usable image in its status. {remedy}{cause}");
    }

    private async Task<string?> ReadWarningAsync(CancellationToken cancellationToken)
    {
        var options = new ListOptions { Namespace = _key.Namespace, FieldSelector = $"involvedObject.name={_key.Name},type=Warning" };
        var events = await _client.ListAsync(CoreKinds.Event, options, cancellationToken);

        // kubelet may look for the ConfigMap just before it exists.
        return events.Items.Select(item => item.Text("message") ?? "")
            .LastOrDefault(message => !message.Contains("volume \"program\"", StringComparison.Ordinal));
    }

    private DeliveryException DoesNotStart(string reason) =>
        new($"the pod that copies images does not start on {_target.Node.Name}: {reason}");
}
