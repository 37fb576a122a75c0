using Grpc.Core;
using Peili.Containerd.Api.Cri;
using Peili.Containerd.Calls;

namespace Peili.Containerd.Cri;

/// <summary>Lists the sandboxes and containers of the CRI plugin.</summary>
public static class PodLister
{
    private const int SigkillExitCode = 137;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Lists them over a new connection, so that a restart of containerd between two calls does not matter.</summary>
    /// <exception cref="RpcException">containerd or its CRI plugin does not respond.</exception>
    public static async Task<PodListing> ListAsync(string socketPath, CancellationToken cancellationToken)
    {
        using var channel = new SocketChannel(socketPath);
        var runtime = new RuntimeService.RuntimeServiceClient(channel.Calls);
        var call = SocketChannel.Within(s_timeout, cancellationToken);

        // Sandboxes first: containerd stops the containers before their sandbox, so an orderly stop never shows one that runs without.
        var sandboxes = (await runtime.ListPodSandboxAsync(new ListPodSandboxRequest(), call)).Items
            .ToDictionary(sandbox => sandbox.Id, StringComparer.Ordinal);
        var containers = new Dictionary<string, PodContainer>(StringComparer.Ordinal);
        foreach (var container in (await runtime.ListContainersAsync(new ListContainersRequest(), call)).Containers)
        {
            if (sandboxes.GetValueOrDefault(container.PodSandboxId) is { Metadata: { } pod } sandbox)
            {
                var name = $"{pod.Namespace}/{pod.Name}/{container.Metadata?.Name}";
                containers[container.Id] = new PodContainer(container.Id, name, await ReadStateAsync(runtime, container, call))
                {
                    PodUid = pod.Uid,
                    IsSandboxReady = sandbox.State == PodSandboxState.SandboxReady,
                    Restarts = container.Metadata?.Attempt ?? 0,
                    CreatedAt = DateTimeOffset.UnixEpoch.AddTicks(container.CreatedAt / TimeSpan.NanosecondsPerTick),
                };
            }
        }

        var ready = sandboxes.Values.Where(sandbox => sandbox is { State: PodSandboxState.SandboxReady, Metadata: not null });
        return new PodListing(containers, ready.Select(sandbox => sandbox.Metadata.Uid).ToHashSet(StringComparer.Ordinal));
    }

    private static async Task<PodContainerState> ReadStateAsync(
        RuntimeService.RuntimeServiceClient runtime, Container container, CallOptions call)
    {
        if (container.State != ContainerState.ContainerExited)
        {
            return container.State switch
            {
                ContainerState.ContainerCreated => PodContainerState.Created,
                ContainerState.ContainerRunning => PodContainerState.Running,
                _ => PodContainerState.Unknown,
            };
        }

        try
        {
            return (await runtime.ContainerStatusAsync(new ContainerStatusRequest { ContainerId = container.Id }, call)).Status switch
            {
                { Reason: "Unknown" } => PodContainerState.Unknown,
                { ExitCode: SigkillExitCode, Reason: not "OOMKilled" } => PodContainerState.Killed,
                _ => PodContainerState.Exited,
            };
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.NotFound)
        {
            // kubelet has removed it since the listing.
            return PodContainerState.Exited;
        }
    }
}
