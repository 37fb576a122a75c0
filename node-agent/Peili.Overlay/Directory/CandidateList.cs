using Google.Protobuf;
using Google.Protobuf.Collections;
using Peili.Overlay.Core;
using Peili.Overlay.Membership;

namespace Peili.Overlay.Directory;

/// <summary>Turns the members that trackers name into candidates for this node: live, other than itself, and not avoided.</summary>
internal sealed class CandidateList(MemberView view, SharedMemory memory)
{
    public List<LookupCandidate> Read(RepeatedField<ulong> sessions, RepeatedField<ByteString> records, bool includeAvoided = false)
    {
        var candidates = new List<LookupCandidate>(Wire.Limits.Candidates);
        foreach (var session in sessions)
        {
            Add(candidates, view.FindSession(session), includeAvoided);
        }

        foreach (var encoded in candidates.Count < sessions.Count ? records : [])
        {
            // A member so new that its news has not arrived here yet.
            if (memory.TryRead(encoded, out var record) && view.FindName(record!.NameHash) < 0)
            {
                candidates.Add(Of(record));
            }
        }

        return candidates;
    }

    public void Add(List<LookupCandidate> candidates, int member, bool includeAvoided)
    {
        if (member >= 0 && member != view.Self && view[member].IsLive
            && (includeAvoided || !view[member].Flags.HasFlag(MemberFlags.Avoided)))
        {
            candidates.Add(Of(view[member].Record));
        }
    }

    /// <summary>A live member other than this one, avoided or not; null when there is none of that name.</summary>
    public LookupCandidate? Find(string name) =>
        view.FindLive(name) is var member and >= 0 && member != view.Self ? Of(view[member].Record) : null;

    private static LookupCandidate Of(MemberRecord record) => new(record.Name, record.Address, record.Zone);
}
