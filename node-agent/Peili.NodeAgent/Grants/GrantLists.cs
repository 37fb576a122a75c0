using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.NodeAgent.Grants;

/// <summary>The rules for the grants of one repository. No method changes a list, so threads can share them.</summary>
internal static class GrantLists
{
    /// <summary>Beyond this number of valid grants, the oldest goes. As many invalid ones are remembered.</summary>
    public const int MaxGrants = 64;

    /// <summary>A grant expires after this many days on which the registry answered and it was not used.</summary>
    public const int MaxUnusedDays = 7;

    /// <summary>An invalid grant is remembered this long, so that a node that was away cannot bring it back.</summary>
    private const int RememberedDays = 30;

    private static readonly long s_day = (long)TimeSpan.FromDays(1).TotalMilliseconds;

    /// <summary>The ID of the grant that says that a repository is public.</summary>
    public static ByteString PublicId => ByteString.Empty;

    public static bool IsValid(this Grant grant) => grant is { Revoked: false, UnusedDays: < MaxUnusedDays };

    /// <summary>Returns the valid grant with this ID; null if there is none.</summary>
    public static Grant? FindValid(this GrantList list, ByteString id) =>
        list.Grants.FirstOrDefault(grant => grant.Id == id && grant.IsValid());

    public static bool IsPublic(this GrantList list) => list.FindValid(PublicId) is not null;

    public static bool HasCredentials(this GrantList list) => list.Grants.Any(grant => grant.Id != PublicId && grant.IsValid());

    /// <summary>Returns true if the daily check is due.</summary>
    public static bool NeedsCheck(this GrantList list, DateTimeOffset now) => now.ToUnixTimeMilliseconds() - list.CheckedAt >= s_day;

    /// <summary>Returns the list with a grant made, renewed or revoked. The change wins also if this node's clock is behind.</summary>
    public static GrantList With(this GrantList list, ByteString id, bool isRevoked, DateTimeOffset now)
    {
        var previous = list.Grants.FirstOrDefault(grant => grant.Id == id)?.ChangedAt ?? 0;
        var changedAt = Math.Max(now.ToUnixTimeMilliseconds(), previous + 1);
        return list.Merge(new GrantList { Grants = { new Grant { Id = id, ChangedAt = changedAt, Revoked = isRevoked } } }, now);
    }

    /// <summary>Returns the list after the registry has answered. That counts once a day.</summary>
    public static GrantList Checked(this GrantList list, DateTimeOffset now)
    {
        if (!list.NeedsCheck(now))
        {
            return list;
        }

        var aged = list.Clone();
        aged.CheckedAt = now.ToUnixTimeMilliseconds();
        foreach (var grant in aged.Grants.Where(grant => aged.CheckedAt - grant.ChangedAt >= s_day))
        {
            grant.UnusedDays++;
        }

        return aged.Merge(list, now);
    }

    /// <summary>Returns what two lists say together. The order of merges does not matter, so all holders arrive at the same list.</summary>
    public static GrantList Merge(this GrantList list, GrantList other, DateTimeOffset now)
    {
        var latest = list.Grants.Concat(other.Grants)
            .Where(grant => grant.Id.Length is 0 or CredentialHashes.Length)
            .OrderByDescending(grant => grant.ChangedAt)
            .ThenByDescending(grant => grant.Revoked)
            .ThenByDescending(grant => grant.UnusedDays)
            .ThenBy(grant => grant.Id.ToBase64(), StringComparer.Ordinal)
            .DistinctBy(grant => grant.Id)
            .Where(grant => grant.UnusedDays < RememberedDays)
            .ToList();

        // A node with a wrong clock must not stop the daily checks.
        var limit = now.ToUnixTimeMilliseconds() + s_day;
        long[] checks = [0, list.CheckedAt, other.CheckedAt];
        return new GrantList
        {
            Repository = list.Repository,
            CheckedAt = checks.Where(at => at <= limit).Max(),
            Grants =
            {
                latest.Where(grant => grant.Id == PublicId),
                latest.Where(grant => grant.Id != PublicId && grant.IsValid()).Take(MaxGrants),
                latest.Where(grant => grant.Id != PublicId && !grant.IsValid()).Take(MaxGrants),
            },
        };
    }
}
