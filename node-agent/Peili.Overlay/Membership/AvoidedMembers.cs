using Google.Protobuf.Collections;
using Peili.Overlay.Core;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Membership;

/// <summary>Members to which a request of this node failed. They are not offered to it before they answer a TCP probe.</summary>
internal sealed class AvoidedMembers(MemberView view, TcpProbe tcp)
{
    private int count;

    /// <summary>Their names.</summary>
    public IReadOnlyList<string> Names() => count == 0 ? [] : [.. Enumerable.Range(0, view.End).Where(IsAvoided).Select(member => view[member].Record.Name)];

    /// <summary>Avoids a live member; false when it is avoided already, or is none.</summary>
    public bool TryAdd(string name)
    {
        var member = view.FindLive(name);
        if (member < 0 || member == view.Self || view[member].Flags.HasFlag(MemberFlags.Avoided))
        {
            return false;
        }

        view[member].Flags |= MemberFlags.Avoided;
        count++;
        Probe(member);
        return true;
    }

    /// <summary>Adds their sessions to a question, as many as it may name.</summary>
    public void AddTo(RepeatedField<ulong> sessions)
    {
        if (count == 0)
        {
            return;
        }

        for (var member = 0; member < view.End && sessions.Count < Limits.Avoided; member++)
        {
            if (IsAvoided(member))
            {
                sessions.Add(view[member].Session);
            }
        }
    }

    /// <summary>Probes one second's share of them again.</summary>
    public void Review(int second)
    {
        count = 0;
        for (var member = 0; member < view.End; member++)
        {
            if (IsAvoided(member))
            {
                count++;
                if (member % (int)Timing.DeadRetry.TotalSeconds == second % (int)Timing.DeadRetry.TotalSeconds)
                {
                    Probe(member);
                }
            }
        }
    }

    private bool IsAvoided(int member) => view[member].IsLive && view[member].Flags.HasFlag(MemberFlags.Avoided);

    private void Probe(int member) => tcp.Check(member, reached =>
    {
        if (reached)
        {
            view[member].Flags &= ~MemberFlags.Avoided;
        }
    });
}
