using Peili.Containerd.Cri;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>Decides which containers a restart of containerd has lost. Those that exit or whose pods are deleted are no loss.</summary>
internal static class LostContainers
{
    private const int CrashLoopRestarts = 2;
    private static readonly TimeSpan s_crashLoopAge = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the containers that should survive. A crash loop is left out, because containerd discards the exit status of a container
    /// that ends while containerd is down, and then reports it like a lost one.
    /// </summary>
    public static IReadOnlyList<PodContainer> SelectWatched(PodListing before, DateTimeOffset now) =>
    [
        .. before.Containers.Values
            .Where(container => container is { State: PodContainerState.Running, IsSandboxReady: true })
            .Where(container => container.Restarts < CrashLoopRestarts || now - container.CreatedAt > s_crashLoopAge),
    ];

    /// <summary>Returns true if the container runs as it did.</summary>
    public static bool IsUnchanged(PodContainer container, PodListing listing) =>
        listing.Containers.GetValueOrDefault(container.Id) is { State: PodContainerState.Running, IsSandboxReady: true };

    /// <summary>Returns the names of the lost containers, sorted.</summary>
    /// <param name="watched">The result of <see cref="SelectWatched"/>.</param>
    /// <param name="first">The pods right after the restart.</param>
    /// <param name="later">The pods after kubelet has had time to finish deletions and to replace sandboxes.</param>
    public static IReadOnlyList<string> Find(IEnumerable<PodContainer> watched, PodListing first, PodListing later) =>
        [.. watched.Where(container => IsLost(container, first, later)).Select(container => container.Name).Order(StringComparer.Ordinal)];

    private static bool IsLost(PodContainer container, PodListing first, PodListing later)
    {
        var atFirst = first.Containers.GetValueOrDefault(container.Id);
        var atLast = later.Containers.GetValueOrDefault(container.Id);
        var podRuns = later.ReadyPods.Contains(container.PodUid);
        var isDeleted = atLast is null && !podRuns;
        if (isDeleted || IsUnchanged(container, first))
        {
            return false;
        }

        // kubelet stops every container of a lost sandbox, perhaps with exit status 0, and creates another sandbox.
        var ranWithoutSandbox = atFirst is { State: PodContainerState.Running, IsSandboxReady: false };
        var hasNewSandbox = atLast is { IsSandboxReady: false } && podRuns;
        if (ranWithoutSandbox || hasNewSandbox)
        {
            return true;
        }

        return (atLast ?? atFirst)?.State switch
        {
            null or PodContainerState.Unknown => true,

            // kubelet kills the containers of a deleted pod too, but then stops the sandbox.
            PodContainerState.Killed => podRuns,
            _ => false,
        };
    }
}
