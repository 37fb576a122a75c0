using Peili.Overlay.Membership;

namespace Peili.Overlay;

/// <summary>Members by what is believed of them.</summary>
public sealed class MemberCounts
{
    private readonly int[] states = new int[Enum.GetValues<MemberState>().Length];

    internal MemberCounts(MemberView view)
    {
        for (var member = 0; member < view.End; member++)
        {
            if (view[member].Record is not null)
            {
                Add(view[member]);
            }
        }
    }

    /// <summary>Live ones that no datagram reaches: UDP is blocked, and TCP does not carry them instead.</summary>
    public int UdpBlocked { get; private set; }

    /// <summary>Live ones that are not offered as holders, because a request to them failed.</summary>
    public int Avoided { get; private set; }

    /// <summary>Those in a state.</summary>
    /// <param name="state">The state.</param>
    public int this[MemberState state] => states[(int)state];

    private void Add(in MemberEntry entry)
    {
        states[(int)entry.State]++;
        if (entry.IsLive)
        {
            UdpBlocked += entry.IsCutOff ? 1 : 0;
            Avoided += entry.Flags.HasFlag(MemberFlags.Avoided) ? 1 : 0;
        }
    }
}
