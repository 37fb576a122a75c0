using Peili.Overlay.Core;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Directory;

/// <summary>
/// The last resort of a lookup: asks members themselves whether they have the key, so that an air-gapped cluster loses nothing that somebody holds.
/// A budget limits the questions.
/// </summary>
internal sealed class DirectQuestions(TimerQueue timers, Choice choice, MemberView view, Messenger messenger)
{
    private const int MostMembers = 64;

    /// <summary>Questions at once: all blobs of an image in a small cluster, eight in a large one.</summary>
    private const int MostQuestions = 8 * MostMembers;
    private const int QuestionsPerSecond = MostMembers;

    /// <summary>The holders found last: they probably have the next blob of the same image.</summary>
    private const int MostRecent = 6;

    private readonly List<string> recentHolders = [];
    private double budget = MostQuestions;
    private long filledAt;

    /// <summary>Asks as many members as the budget permits; returns them.</summary>
    public HashSet<int> Ask(uint number, DirectoryKey key) => Send(number, key, Choose(Available(reserve: 0)));

    /// <summary>
    /// Asks the members whose announcements the trackers may lack; returns them. These are the members that are settling, or all members
    /// if a tracker is settling. Half of the budget stays reserved for lookups without a sure tracker.
    /// </summary>
    public HashSet<int> AskSettling(uint number, DirectoryKey key, Trackers trackers)
    {
        var most = Available(reserve: MostQuestions / 2);
        var settling = new HashSet<int>();
        for (var member = 0; member < view.End; member++)
        {
            if (!view.IsSettling(member, timers.Now))
            {
                continue;
            }

            if (trackers.Contains(member))
            {
                return Send(number, key, Choose(most));
            }

            if (settling.Count < most)
            {
                settling.Add(member);
            }
        }

        return Send(number, key, settling);
    }

    /// <summary>Repeats a question to the members that have not responded, if the budget permits.</summary>
    public void Repeat(uint number, DirectoryKey key, HashSet<int> members)
    {
        if (members.Count <= Available(reserve: 0))
        {
            Send(number, key, members);
        }
    }

    private int Available(int reserve)
    {
        budget = Math.Min(MostQuestions, budget + ((double)(timers.Now - filledAt) / TimeSpan.TicksPerSecond * QuestionsPerSecond));
        filledAt = timers.Now;
        return (int)Math.Clamp(budget - reserve, 0, MostMembers);
    }

    private HashSet<int> Send(uint number, DirectoryKey key, HashSet<int> members)
    {
        budget -= members.Count;
        foreach (var member in members)
        {
            messenger.Send(member, new Datagram { Ask = new Ask { Number = number, Key = KeyBytes.Of(key) } });
        }

        return members;
    }

    public void NoteHolders(IReadOnlyList<LookupCandidate> holders)
    {
        foreach (var holder in holders)
        {
            recentHolders.Remove(holder.Name);
            recentHolders.Insert(0, holder.Name);
        }

        recentHolders.RemoveRange(Math.Min(MostRecent, recentHolders.Count), Math.Max(0, recentHolders.Count - MostRecent));
    }

    /// <summary>All others in a small cluster; in a large one the holders found last, and some at random.</summary>
    private HashSet<int> Choose(int most)
    {
        var wanted = Math.Min(most, view.LiveCount - 1);
        var chosen = new HashSet<int>(recentHolders.Select(view.FindLive).Where(member => member >= 0 && member != view.Self).Take(wanted));
        if (wanted == view.LiveCount - 1)
        {
            for (var member = 0; member < view.End; member++)
            {
                if (member != view.Self && view[member].IsLive)
                {
                    chosen.Add(member);
                }
            }
        }

        for (var attempt = 0; attempt < 4 * wanted && chosen.Count < wanted; attempt++)
        {
            if (view.Choose(choice, view.Self, default(LiveMembers)) is var member and >= 0)
            {
                chosen.Add(member);
            }
        }

        return chosen;
    }
}
