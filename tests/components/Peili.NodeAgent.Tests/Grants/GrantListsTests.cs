using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>The rules for the grants of one repository.</summary>
public sealed class GrantListsTests
{
    private static readonly DateTimeOffset s_start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly GrantList s_empty = new() { Repository = "registry.test/team/app" };

    [Fact]
    public void A_grant_expires_after_seven_days_on_which_the_registry_answered()
    {
        var list = s_empty.With(Id(1), isRevoked: false, s_start);

        // An outage of a hundred days counts as one day, and so do many checks on one day.
        for (var day = 1; day <= GrantLists.MaxUnusedDays; day++)
        {
            list.FindValid(Id(1)).ShouldNotBeNull($"before day {day}");
            list = list.Checked(s_start.AddDays(100 + day)).Checked(s_start.AddDays(100.5 + day));
        }

        list.FindValid(Id(1)).ShouldBeNull();
        list.With(Id(1), isRevoked: false, s_start.AddDays(108)).FindValid(Id(1)).ShouldNotBeNull().UnusedDays.ShouldBe(0u);
    }

    [Fact]
    public void A_revocation_wins_although_its_clock_is_behind_and_an_old_list_does_not_undo_it()
    {
        var granted = s_empty.With(Id(1), isRevoked: false, s_start);
        var revoked = granted.With(Id(1), isRevoked: true, s_start.AddHours(-1));

        granted.Merge(revoked, s_start).HasCredentials().ShouldBeFalse();
        revoked.Merge(granted, s_start).HasCredentials().ShouldBeFalse();
        revoked.With(Id(1), isRevoked: false, s_start).Merge(revoked, s_start).HasCredentials().ShouldBeTrue();
    }

    [Fact]
    public void The_oldest_credentials_go_first_and_a_full_list_fits_into_a_message()
    {
        var list = s_empty.With(GrantLists.PublicId, isRevoked: false, s_start);
        for (var number = 1; number <= 4 * GrantLists.MaxGrants; number++)
        {
            list = list.With(Id(number), isRevoked: number % 2 == 0, s_start.AddSeconds(number));
        }

        list.Grants.Count.ShouldBe(1 + (2 * GrantLists.MaxGrants));
        list.IsPublic().ShouldBeTrue();
        list.FindValid(Id(1)).ShouldBeNull();
        list.FindValid(Id((4 * GrantLists.MaxGrants) - 1)).ShouldNotBeNull();
        list.CalculateSize().ShouldBeLessThan(GrantExchange.MaxLength / 2);
    }

    [Fact]
    public void A_grant_that_is_used_again_outlives_newer_ones_of_its_account_and_the_fullest_list_fits_into_a_message()
    {
        var list = s_empty.WithUse(Key(0), s_start).WithUse(Key(0), s_start.AddMinutes(1)).WithRefusal(s_start);
        for (var number = 1; number <= 4 * GrantLists.MaxGrants; number++)
        {
            var now = s_start.AddMinutes(1 + number);
            list = list.WithUse(Key(number), now).WithHost($"https://{number,190}", now);
            list = number % 2 == 0 ? list.With(Id(number), isRevoked: true, now) : list;
        }

        list.FindValid(Id(0)).ShouldNotBeNull();
        list.FindValid(Id(1)).ShouldBeNull();
        list.CalculateSize().ShouldBeLessThan(GrantExchange.MaxLength);

        static GrantKey Key(int number) => new(Id(number), Id(-number), ByteString.CopyFromUtf8("same"));
    }

    [Fact]
    public void A_check_from_a_clock_that_is_far_ahead_does_not_count() =>
        s_empty.Merge(s_empty.Checked(s_start.AddYears(1)), s_start).NeedsCheck(s_start).ShouldBeTrue();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Holders_agree_whatever_the_order_of_their_exchanges(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var now = s_start;
            var holders = Enumerable.Repeat(s_empty, 4).ToArray();
            for (var step = 0; step < 30; step++)
            {
                now = now.AddHours(random.Next(12));
                var holder = random.Next(holders.Length);
                holders[holder] = random.Next(3) switch
                {
                    0 => holders[holder].With(Id(random.Next(5)), isRevoked: random.Next(2) == 0, now),
                    1 => holders[holder].Checked(now),
                    _ => holders[holder].Merge(holders[random.Next(holders.Length)], now),
                };
            }

            var merged = holders.Aggregate((one, other) => one.Merge(other, now));
            random.Shuffle(holders);
            holders.Aggregate((one, other) => one.Merge(other, now)).ShouldBe(merged);
            holders.ShouldAllBe(holder => merged.Merge(holder, now).Equals(merged));
        }
    }

    private static ByteString Id(int number) => ByteString.CopyFromUtf8($"{number,CredentialHashes.Length}");
}
