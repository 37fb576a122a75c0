using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The rules for the grants of one repository. No method changes a list, so threads can share them.</summary>
internal static class GrantLists
{
    /// <summary>Beyond this number of valid grants, some go: see <see cref="SelectFairly"/>. As many invalid ones are kept.</summary>
    public const int MaxGrants = 64;

    /// <summary>A grant expires after this many days on which the registry answered and it was not used. Its images stay.</summary>
    public const int MaxUnusedDays = 7;

    /// <summary>A grant that opens nothing is remembered this long, so that a node that was away cannot bring it back.</summary>
    private const int RememberedDays = 30;

    private const int MaxHosts = 8;
    private const int MaxUrlLength = 200;

    /// <summary>A change goes to all holders, so a grant is renewed only when its age has doubled, and within these bounds.</summary>
    private static readonly long s_minRenewal = (long)TimeSpan.FromSeconds(10).TotalMilliseconds;
    private static readonly long s_maxRenewal = (long)WorkingHosts.Renewal.TotalMilliseconds;

    private static readonly long s_refusalRenewal = (long)TimeSpan.FromMinutes(10).TotalMilliseconds;

    /// <summary>Nodes that pull at the same time record the same fact, with times that are less than this apart.</summary>
    private static readonly long s_sameTime = (long)TimeSpan.FromMinutes(1).TotalMilliseconds;

    private static readonly long s_day = (long)TimeSpan.FromDays(1).TotalMilliseconds;

    /// <summary>The ID of the grant that says that a repository is public.</summary>
    public static ByteString PublicId => ByteString.Empty;

    public static bool IsValid(this Grant grant) => grant is { Revoked: false, UnusedDays: < MaxUnusedDays };

    /// <summary>Returns true for the grant of a pull secret or a token that no registry has refused. It may have expired.</summary>
    public static bool IsForSecret(this Grant grant) => grant is { Kind: GrantKind.Credentials, Revoked: false } && grant.Id != PublicId;

    /// <summary>Returns the grant with this ID, also an invalid one; null if there is none.</summary>
    public static Grant? Find(this GrantList list, ByteString id) => list.Grants.FirstOrDefault(grant => grant.Id == id);

    /// <summary>Returns the valid grant with this ID; null if there is none.</summary>
    public static Grant? FindValid(this GrantList list, ByteString id) => list.Find(id) is { } grant && grant.IsValid() ? grant : null;

    public static bool IsPublic(this GrantList list) => list.FindValid(PublicId) is not null;

    /// <summary>Returns true if some secret is valid for the whole repository.</summary>
    public static bool HasCredentials(this GrantList list) => list.Grants.Any(grant => grant.IsForSecret() && grant.IsValid());

    /// <summary>Returns true if some secret opens the repository or one of its images.</summary>
    public static bool HasAnySecret(this GrantList list) =>
        list.Grants.Any(grant => grant.IsForSecret() && (grant.IsValid() || grant.Images.Count > 0));

    /// <summary>Returns true if a grant was neither made, renewed nor revoked in the last day.</summary>
    public static bool NeedsResult(this GrantList list, GrantKey key, DateTimeOffset now) =>
        list.Find(key.Id) is not { } grant || Math.Abs(now.ToUnixTimeMilliseconds() - grant.ChangedAt) >= s_day;

    /// <summary>Returns true if the daily check is due.</summary>
    public static bool NeedsCheck(this GrantList list, DateTimeOffset now) => now.ToUnixTimeMilliseconds() - list.CheckedAt >= s_day;

    /// <summary>
    /// Returns true if a list is worth passing on to holders that have an earlier one. Slightly later times are not: in a rollout,
    /// every node's version would make its own round through all holders.
    /// </summary>
    public static bool HasNewsFor(this GrantList list, GrantList earlier)
    {
        return IsLater(list.CheckedAt, earlier.CheckedAt)
            || IsLater(list.RefusedAt, earlier.RefusedAt)
            || !list.Hosts.All(IsKnownHost)
            || !list.Grants.All(IsKnownGrant);

        bool IsKnownHost(ServingHost host) => earlier.Hosts.Any(known => known.Url == host.Url && !IsLater(host.ServedAt, known.ServedAt));

        bool IsKnownGrant(Grant grant) => earlier.Grants.Any(known =>
            known.Id == grant.Id && known.Alias == grant.Alias && known.IsValid() == grant.IsValid()
            && !IsLater(grant.ChangedAt, known.ChangedAt) && grant.Images.All(known.Has));

        static bool IsLater(long time, long other) => time - other >= s_sameTime;
    }

    /// <summary>Returns the list with a grant made, renewed or revoked. The change wins also if this node's clock is behind.</summary>
    public static GrantList With(this GrantList list, ByteString id, bool isRevoked, DateTimeOffset now)
    {
        var previous = list.Find(id) ?? new Grant();
        return list.With(new Grant { Id = id, Alias = previous.Alias, Kind = previous.Kind, Revoked = isRevoked }, now);
    }

    /// <summary>Returns the list with the result of a check. A refusal is recorded too, so that the check is not repeated.</summary>
    public static GrantList WithResult(this GrantList list, GrantKey key, bool isAccepted, DateTimeOffset now) =>
        list.With(new Grant { Id = key.Id, Account = key.Account, Kind = key.Kind, Revoked = !isAccepted }, now);

    /// <summary>Returns true if a grant is missing or old, so that it is worth a request to the registry.</summary>
    public static bool NeedsProof(this GrantList list, GrantKey key, DateTimeOffset now) =>
        list.FindValid(key.Id) is not { } grant || now.ToUnixTimeMilliseconds() - grant.ChangedAt >= s_maxRenewal;

    /// <summary>Returns the list after the registry has accepted certain credentials.</summary>
    public static GrantList WithUse(this GrantList list, GrantKey key, DateTimeOffset now)
    {
        var previous = list.FindValid(key.Id);
        var usedAt = now.ToUnixTimeMilliseconds();
        if (previous is not null && previous.Alias == key.Alias)
        {
            var renewal = previous.IsForSecret() ? Math.Clamp(SpanOf(previous), s_minRenewal, s_maxRenewal) : s_maxRenewal;
            if (usedAt - previous.ChangedAt < renewal)
            {
                return list;
            }
        }

        var createdAt = previous is null ? usedAt : previous.ChangedAt - SpanOf(previous);
        return list.With(new Grant { Id = key.Id, Alias = key.Alias, Account = key.Account, Kind = key.Kind, CreatedAt = createdAt }, now);
    }

    /// <summary>Returns the list after a host has confirmed a manifest; the same list for no host.</summary>
    public static GrantList WithHost(this GrantList list, string? url, DateTimeOffset now)
    {
        var servedAt = now.ToUnixTimeMilliseconds();
        return url is null || list.Hosts.Any(host => host.Url == url && servedAt - host.ServedAt < s_maxRenewal)
            ? list
            : list.Merge(new GrantList { Hosts = { new ServingHost { Url = url, ServedAt = servedAt } } }, now);
    }

    /// <summary>Returns the URLs of the hosts that count as working.</summary>
    public static HashSet<string> FindHosts(this GrantList list, DateTimeOffset now) => list.Hosts
        .Where(host => now.ToUnixTimeMilliseconds() - host.ServedAt < WorkingHosts.Lifetime.TotalMilliseconds)
        .Select(host => host.Url).ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns the list after the registry has refused a password.</summary>
    public static GrantList WithRefusal(this GrantList list, DateTimeOffset now) =>
        now.ToUnixTimeMilliseconds() - list.RefusedAt < s_refusalRenewal
            ? list
            : list.Merge(new GrantList { RefusedAt = now.ToUnixTimeMilliseconds() }, now);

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
            .GroupBy(grant => grant.Id, (_, entries) => GrantedImages.Combine(entries))
            .Where(grant => grant.UnusedDays < RememberedDays || grant is { Revoked: false, Images.Count: > 0 })
            .ToList();

        // A node with a wrong clock must not stop the daily checks.
        var limit = now.ToUnixTimeMilliseconds() + s_day;
        long[] checks = [0, list.CheckedAt, other.CheckedAt];
        long[] refusals = [0, list.RefusedAt, other.RefusedAt];
        var hosts = list.Hosts.Concat(other.Hosts)
            .Where(host => host.Url.Length <= MaxUrlLength && host.ServedAt <= limit)
            .OrderByDescending(host => host.ServedAt)
            .ThenBy(host => host.Url, StringComparer.Ordinal)
            .DistinctBy(host => host.Url, StringComparer.Ordinal);
        var merged = new GrantList
        {
            Repository = list.Repository,
            CheckedAt = checks.Where(at => at <= limit).Max(),
            RefusedAt = refusals.Where(at => at <= limit).Max(),
            Hosts = { hosts.Take(MaxHosts) },
            Grants =
            {
                latest.Where(grant => grant.Id == PublicId),
                SelectFairly(latest.FindAll(grant => grant.Id != PublicId && grant.IsValid())),
                SelectFairly(latest.FindAll(grant => grant.Id != PublicId && !grant.IsValid())),
            },
        };
        return GrantedImages.Trim(merged);
    }

    private static GrantList With(this GrantList list, Grant grant, DateTimeOffset now)
    {
        var previous = list.Find(grant.Id)?.ChangedAt ?? 0;
        grant.ChangedAt = Math.Max(now.ToUnixTimeMilliseconds(), previous + 1);
        return list.Merge(new GrantList { Grants = { grant } }, now);
    }

    /// <summary>The time from the first use to the last, in milliseconds.</summary>
    private static long SpanOf(Grant grant) => grant.CreatedAt > 0 ? Math.Max(0, grant.ChangedAt - grant.CreatedAt) : 0;

    /// <summary>
    /// Half of the places go to the newest grants. The accounts share the rest, each for the grants that it has used longest. So the
    /// passwords of CI jobs, which are used once, push out only each other.
    /// </summary>
    /// <param name="grants">The grants, the newest first. The result has the same order.</param>
    private static IEnumerable<Grant> SelectFairly(List<Grant> grants)
    {
        const int Newest = MaxGrants / 2;
        var older = grants.Skip(Newest).OrderByDescending(SpanOf)
            .GroupBy(grant => grant.Account).SelectMany(account => account.Index())
            .OrderBy(ranked => ranked.Index).Take(MaxGrants - Newest)
            .Select(ranked => ranked.Item.Id).ToHashSet();
        return grants.Where((grant, index) => index < Newest || older.Contains(grant.Id));
    }
}
