using Peili.LocalCluster;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;

namespace Peili.NodeAgent.Tests.Resolving;

/// <summary>The table of docs/outages.md is the one in the code, and the code keeps the manual's promises.</summary>
public sealed class ResolutionTableTests
{
    [Theory]
    [InlineData("an answer:", nameof(RegistryVerdict.Answers), false)]
    [InlineData("404 for", nameof(RegistryVerdict.Missing), true)]
    [InlineData("no response for", nameof(RegistryVerdict.Slow), false)]
    [InlineData("an outage", nameof(RegistryVerdict.Outage), false)]
    public void Each_documented_row_is_what_the_agent_does(string start, string row, bool isKept)
    {
        var cells = File.ReadLines(Checkout.PathOf("docs", "outages.md"))
            .Single(line => line.StartsWith($"| {start}", StringComparison.Ordinal))
            .Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var evidence = new Evidence(Enum.Parse<RegistryVerdict>(row), IsTag: true, Access.Unknown) { IsKept = isKept };
        PrivateImages[] columns = [PrivateImages.Verified, PrivateImages.Serve, PrivateImages.Refuse];

        cells[1..].ShouldBe(columns.Select(column => Describe(new ResolutionPolicy(TagResolution.WhenUpstreamDown, column), evidence)));
    }

    [Theory]
    [InlineData(nameof(PrivateImages.Verified), nameof(RegistryVerdict.Missing), nameof(Access.Unknown), true)]
    [InlineData(nameof(PrivateImages.Verified), nameof(RegistryVerdict.Outage), nameof(Access.Unknown), true)]
    [InlineData(nameof(PrivateImages.Verified), nameof(RegistryVerdict.Missing), nameof(Access.Denied), false)]
    [InlineData(nameof(PrivateImages.Verified), nameof(RegistryVerdict.Answers), nameof(Access.Unknown), false)]
    [InlineData(nameof(PrivateImages.Refuse), nameof(RegistryVerdict.Missing), nameof(Access.Unknown), false)]
    public void Unverified_image_is_open_unless_it_is_known_to_be_private(string setting, string verdict, string access, bool isOpen)
    {
        var policy = new ResolutionPolicy(TagResolution.WhenUpstreamDown, Enum.Parse<PrivateImages>(setting));
        var evidence = new Evidence(Enum.Parse<RegistryVerdict>(verdict), IsTag: true, Enum.Parse<Access>(access));

        policy.NodesResolve(evidence with { IsKept = true, IsUnverified = true }).ShouldBe(isOpen);
    }

    [Fact]
    public void No_drawn_situation_breaks_a_promise()
    {
        var random = new Random(1);
        var served = 0;
        for (var number = 0; number < 2000; number++)
        {
            var policy = new ResolutionPolicy(Any<TagResolution>(), Any<PrivateImages>());
            var evidence = new Evidence(Any<RegistryVerdict>(), IsTag: Chance(50), Any<Access>())
            {
                IsListed = Chance(20),
                IsKept = Chance(30),
                IsRegistryOnly = Chance(10),
            };

            var byNodes = policy.NodesResolve(evidence);

            FindViolation(policy, evidence, byNodes).ShouldBeNull($"{policy} {evidence}");
            served += byNodes ? 1 : 0;
        }

        served.ShouldBeInRange(200, 1800);

        bool Chance(int percent) => random.Next(100) < percent;

        T Any<T>()
            where T : struct, Enum => random.GetItems(Enum.GetValues<T>(), 1)[0];
    }

    private static string? FindViolation(ResolutionPolicy policy, Evidence evidence, bool byNodes)
    {
        var isPublic = evidence.IsListed || evidence.Access == Access.Public;
        var hasGrant = isPublic || evidence.Access == Access.Granted;
        var isSwitchedOff = evidence.IsRegistryOnly || (policy.PrivateImages == PrivateImages.Refuse && !evidence.IsListed)
            || (policy.ResolveTags == TagResolution.Never && evidence.IsTag);
        var served = byNodes && policy.IsShared;
        var mayBeServed = !isSwitchedOff && (hasGrant || policy.PrivateImages != PrivateImages.Verified);
        (string Promise, bool IsBroken)[] promises =
        [
            ("a setting that excludes the image counts", byNodes && isSwitchedOff),
            ("a registry that answers decides", served && evidence.Verdict == RegistryVerdict.Answers),
            ("a deleted image is gone unless a set keeps it", served && evidence is { Verdict: RegistryVerdict.Missing, IsKept: false }),
            ("a 404 opens nothing to a stranger",
                served && !hasGrant && evidence is { Verdict: RegistryVerdict.Missing, Access: Access.Denied }),
            ("Verified needs a grant", served && policy.PrivateImages == PrivateImages.Verified && !hasGrant),
            ("a slow registry decides about tags and private images",
                served && evidence.Verdict == RegistryVerdict.Slow && (evidence.IsTag || !isPublic)),
            ("a held image survives an outage", !byNodes && mayBeServed && evidence.Verdict == RegistryVerdict.Outage),
            ("a kept image survives its deletion",
                !byNodes && !isSwitchedOff && hasGrant && evidence is { Verdict: RegistryVerdict.Missing, IsKept: true }),
            ("Always needs no registry", !byNodes && !isSwitchedOff && !policy.IsShared),
        ];
        return Array.Find(promises, promise => promise.IsBroken).Promise;
    }

    private static string Describe(ResolutionPolicy policy, Evidence evidence)
    {
        var byDigest = evidence with { IsTag = false };
        (string Who, Evidence Evidence)[] circles =
        [
            ("every pull", byDigest with { Access = Access.Denied }),
            ("pulls with a grant, or all if the repository has no grants", byDigest),
            ("pulls with a grant", byDigest with { Access = Access.Granted }),
            ("public images", byDigest with { Access = Access.Public }),
            ("listed images", byDigest with { IsListed = true }),
        ];
        if (Array.Find(circles, circle => policy.NodesResolve(circle.Evidence)) is not { Who: not null } widest)
        {
            return "registry";
        }

        return $"nodes, for {widest.Who}{(policy.NodesResolve(widest.Evidence with { IsTag = true }) ? "" : " by digest")}";
    }
}
