using Peili.Containerd;
using Peili.Containerd.Unpacking;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>
/// Detects containerd's pulls by their leases. Requests to the agent would not do: they show neither the unpacking, which is most of a
/// pull, nor registries that are not mirrored.
/// </summary>
internal sealed class RunningPulls(ContainerdClient containerd, ImageStoreWatcher watcher, TimeProvider time)
{
    /// <summary>A crash leaves a pull's lease for a day. An older lease counts only if bytes have arrived within this time.</summary>
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(250);

    private readonly LeaseClient _leases = new(containerd);

    /// <summary>Returns true if the leases and ingests of a namespace show a pull.</summary>
    public static bool IsAnyRunning(IEnumerable<Lease> leases, Func<IEnumerable<Ingest>> listIngests, DateTimeOffset now)
    {
        var pulls = leases.Where(lease => lease is { Expires: true, IsForStaging: false }).ToList();
        return pulls.Exists(lease => IsRecent(lease.CreatedAt))
            || (pulls.Count > 0 && listIngests().Any(ingest => ingest.Expected is not null && IsRecent(ingest.UpdatedAt)));

        bool IsRecent(DateTimeOffset at) => (now - at).Duration() < s_maxSilence;
    }

    /// <summary>Completes when no pull runs.</summary>
    public async Task WaitForNoneAsync(CancellationToken cancellationToken)
    {
        while (IsAnyRunning(await ListBusyLeasesAsync(cancellationToken), ListIngests, time.GetUtcNow()))
        {
            await Task.Delay(s_poll, time, cancellationToken);
        }
    }

    /// <summary>A pull without a manifest only waits for its registry. The agent's probes never get further than that.</summary>
    private async Task<List<Lease>> ListBusyLeasesAsync(CancellationToken cancellationToken)
    {
        var busy = new List<Lease>();
        foreach (var lease in await _leases.ListAsync(cancellationToken))
        {
            if (lease is { Expires: true, IsForStaging: false } && await _leases.HoldsContentAsync(lease.Id, cancellationToken))
            {
                busy.Add(lease);
            }
        }

        return busy;
    }

    private IEnumerable<Ingest> ListIngests() =>
        (watcher.ContentStore?.ListIngests() ?? []).Where(ingest => ingest.Namespace == containerd.Namespace);
}
