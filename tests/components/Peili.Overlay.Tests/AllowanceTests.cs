using System.Net;
using Peili.Overlay.Security;

namespace Peili.Overlay.Tests;

public sealed class AllowanceTests
{
    /// <summary>Strangers by the thousand took every challenge of a second, and a member that had restarted was not heard.</summary>
    [Fact]
    public void A_quarter_is_left_to_known_members()
    {
        var allowance = new Allowance(perSecond: 200, perAddress: 50);
        var members = new AddressSet();
        members.Add(Address(5_000));

        Enumerable.Range(0, 5_000).Count(stranger => allowance.TryTake(Address(stranger), isMember: false)).ShouldBe(150);

        allowance.TryTake(Address(5_000), members.MayContain(Address(5_000))).ShouldBeTrue();
        members.Clear();
        members.MayContain(Address(5_000)).ShouldBeFalse();
    }

    [Fact]
    public void One_address_takes_no_turn_of_another()
    {
        var allowance = new Allowance(perSecond: 200, perAddress: 8);

        Enumerable.Range(0, 100).Count(_ => allowance.TryTake(Address(1), isMember: false)).ShouldBe(8);

        allowance.TryTake(Address(2), isMember: false).ShouldBeTrue();
        allowance.Renew();
        allowance.TryTake(Address(1), isMember: false).ShouldBeTrue();
    }

    private static PeerAddress Address(int index) => PeerAddress.From(new IPEndPoint(new IPAddress([10, 0, (byte)(index >> 8), (byte)index]), 29951));
}
