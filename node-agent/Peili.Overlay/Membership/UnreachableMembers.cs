using Peili.Overlay.Core;

namespace Peili.Overlay.Membership;

/// <summary>
/// Finds the members that live for others, but keep failing this member's TCP probes. It only reports: no decision depends on it.
/// A refutation proves nothing here, because it travels through other members.
/// </summary>
internal sealed class UnreachableMembers(TimerQueue timers, MemberView view, TcpProbe tcp)
{
    /// <summary>Each costs a connection attempt in every review. Further members are left out.</summary>
    public const int MaxEntries = 16;

    private const int MinFailures = 4;

    /// <summary>A busy member has answered by then, and a crashed one is dead.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(25);

    /// <summary>Behind a firewall a member can be dead for a moment, until its refutation arrives.</summary>
    private static readonly TimeSpan KeepDead = TimeSpan.FromSeconds(15);

    private readonly Dictionary<ulong, FailedProbes> bySession = [];

    /// <summary>Returns their names in order.</summary>
    public IReadOnlyList<string> Names()
    {
        var members = bySession.Where(entry => entry.Value.IsLasting).Select(entry => view.FindSession(entry.Key));
        var live = members.Where(member => member >= 0 && view[member].IsLive);
        return [.. live.Select(member => view[member].Record.Name).Order(StringComparer.Ordinal)];
    }

    public void RecordTcpProbe(int member, bool isReached)
    {
        var session = view[member].Session;
        if (isReached)
        {
            bySession.Remove(session);
            return;
        }

        if (!view[member].IsLive)
        {
            return;
        }

        if (bySession.TryGetValue(session, out var failed))
        {
            bySession[session] = failed with { Count = failed.Count + 1, LastAt = timers.Now };
        }
        else if (bySession.Count < MaxEntries)
        {
            bySession[session] = new FailedProbes(1, timers.Now, timers.Now);
        }
    }

    /// <summary>A member has answered a ping directly. That does not excuse one whose requests fail: its TCP port may be closed.</summary>
    public void RecordDirectAnswer(int member)
    {
        if (!view[member].Flags.HasFlag(MemberFlags.Avoided))
        {
            bySession.Remove(view[member].Session);
        }
    }

    /// <summary>Probes them again, because in a large cluster chance would take minutes. Forgets those that are gone.</summary>
    public void Review()
    {
        foreach (var session in bySession.Keys.ToList())
        {
            var member = view.FindSession(session);
            if (member < 0 || IsGone(view[member]))
            {
                bySession.Remove(session);
            }
            else if (view[member].IsLive)
            {
                tcp.Check(member);
            }
        }
    }

    private bool IsGone(in MemberEntry entry) => !entry.IsLive && timers.Now - entry.ChangedAt > KeepDead.Ticks;

    private readonly record struct FailedProbes(int Count, long FirstAt, long LastAt)
    {
        public bool IsLasting => Count >= MinFailures && LastAt - FirstAt >= MinDuration.Ticks;
    }
}
