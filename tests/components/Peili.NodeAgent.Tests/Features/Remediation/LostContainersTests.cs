using Peili.Containerd.Cri;
using Peili.NodeAgent.Features.Remediation;

namespace Peili.NodeAgent.Tests.Features.Remediation;

public sealed class LostContainersTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch.AddYears(50);

    private static readonly PodContainer s_running = new("id", "shop/web/main", PodContainerState.Running)
    {
        PodUid = "uid",
        IsSandboxReady = true,
        CreatedAt = s_now.AddHours(-1),
    };

    /// <summary>Each listing is the container's state, and that of its pod's sandbox: ready, stopped, or replaced by a ready one.</summary>
    [Theory]
    [InlineData("Running ready", "Running ready", false)]
    [InlineData("Exited ready", "Exited stopped", false)] // completed
    [InlineData("Exited ready", "absent ready", false)] // crashed twice, and was collected
    [InlineData("Running ready", "Killed ready", false)] // it survived, and then failed a probe
    [InlineData("Killed ready", "Killed stopped", false)] // deleted, after the grace period
    [InlineData("Killed ready", "absent stopped", false)] // deleted, and removed
    [InlineData("absent stopped", "absent stopped", false)]
    [InlineData("Unknown ready", "absent stopped", false)]
    [InlineData("Unknown ready", "Unknown ready", true)]
    [InlineData("Unknown ready", "absent ready", true)]
    [InlineData("Unknown stopped", "Unknown stopped", true)] // a dead shim, and restartPolicy Never
    [InlineData("Killed ready", "Killed ready", true)]
    [InlineData("absent ready", "absent ready", true)]
    [InlineData("Running stopped", "Exited stopped", true)] // only the sandbox was lost
    [InlineData("Exited stopped", "Exited replaced", true)] // the same, and kubelet was quick
    public void A_container_is_lost_unless_it_has_ended_by_itself_or_with_its_pod(string first, string later, bool isLost) =>
        LostContainers.Find([s_running], Listing(first), Listing(later)).ShouldBe(isLost ? [s_running.Name] : []);

    [Theory]
    [InlineData(PodContainerState.Running, 0, 5, true)]
    [InlineData(PodContainerState.Running, 1, 5, true)]
    [InlineData(PodContainerState.Running, 7, 3600, true)]
    [InlineData(PodContainerState.Running, 7, 5, false)]
    [InlineData(PodContainerState.Unknown, 0, 3600, false)]
    public void Running_containers_are_watched_unless_they_crash_in_a_loop(PodContainerState state, int restarts, int age, bool isWatched)
    {
        var container = s_running with { State = state, Restarts = (uint)restarts, CreatedAt = s_now.AddSeconds(-age) };

        LostContainers.SelectWatched(Listing([container], podRuns: true), s_now).Count.ShouldBe(isWatched ? 1 : 0);
    }

    private static PodListing Listing(string text)
    {
        var words = text.Split(' ');
        PodContainer[] containers = Enum.TryParse<PodContainerState>(words[0], out var state)
            ? [s_running with { State = state, IsSandboxReady = words[1] == "ready" }]
            : [];
        return Listing(containers, podRuns: words[1] != "stopped");
    }

    private static PodListing Listing(PodContainer[] containers, bool podRuns) => new(
        containers.ToDictionary(container => container.Id, StringComparer.Ordinal),
        new HashSet<string>(podRuns ? [s_running.PodUid] : [], StringComparer.Ordinal));
}
