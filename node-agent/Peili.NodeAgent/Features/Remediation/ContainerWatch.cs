using Grpc.Core;
using Peili.Containerd.Cri;
using Peili.Terminal;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>Compares the running containers before and after a restart of containerd.</summary>
internal sealed class ContainerWatch(string socket, IReadOnlyList<PodContainer> watched)
{
    /// <summary>Kubernetes keeps only the last 2,048 bytes of the log as a pod's termination message.</summary>
    private const int MaxNamesLength = 1000;

    /// <summary>kubelet reconnects within 3 s, and lists the pods every second.</summary>
    private static readonly TimeSpan s_kubeletDelay = TimeSpan.FromSeconds(10);

    /// <summary>Records the running containers.</summary>
    /// <param name="socket">containerd's socket, as this process finds it.</param>
    /// <param name="hasCri">False if the CRI plugin does not respond. kubelet then has no containers either.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="IOException">They cannot be listed.</exception>
    public static async Task<ContainerWatch> StartAsync(string socket, bool hasCri, CancellationToken cancellationToken)
    {
        if (!hasCri)
        {
            return new ContainerWatch(socket, []);
        }

        try
        {
            var before = await PodLister.ListAsync(socket, cancellationToken);
            return new ContainerWatch(socket, LostContainers.SelectWatched(before, DateTimeOffset.UtcNow));
        }
        catch (RpcException exception)
        {
            throw new IOException($"cannot list the running containers ({exception.Message}): nothing was changed", exception);
        }
    }

    /// <summary>Describes the loss in one line; null if there is none. Containers that cannot be listed count as lost.</summary>
    public async Task<string?> FindLossAsync(Progress progress)
    {
        if (watched.Count == 0)
        {
            return null;
        }

        IReadOnlyList<string> lost;
        try
        {
            lost = await FindLostAsync(progress);
        }
        catch (RpcException exception)
        {
            return $"{watched.Count} containers ran before the restart, and containerd does not list them now: {exception.Message}";
        }

        if (lost.Count == 0)
        {
            progress.WriteLine($"none of {watched.Count} running containers was lost");
            return null;
        }

        return $"containerd lost {lost.Count} of {watched.Count} running containers in its restart: {Abridge(lost)}";
    }

    private static string Abridge(IReadOnlyList<string> names)
    {
        var length = 0;
        string[] shown = [.. names.TakeWhile(name => (length += name.Length + 2) <= MaxNamesLength)];
        var rest = names.Count - shown.Length;
        return string.Join(", ", shown) + (rest > 0 ? $" and {rest} more" : "");
    }

    private async Task<IReadOnlyList<string>> FindLostAsync(Progress progress)
    {
        var first = await PodLister.ListAsync(socket, CancellationToken.None);
        if (watched.All(container => LostContainers.IsUnchanged(container, first)))
        {
            return [];
        }

        progress.Say($"some containers have ended; waiting {s_kubeletDelay.TotalSeconds:0} s for kubelet");
        await Task.Delay(s_kubeletDelay, CancellationToken.None);
        return LostContainers.Find(watched, first, await PodLister.ListAsync(socket, CancellationToken.None));
    }
}
