using Peili.LocalCluster.Network;

namespace Peili.LocalCluster.Tests;

public sealed class FreePortTests
{
    [Fact]
    public void Port_is_not_given_out_again_although_nothing_listens_on_it() => FreePort.TryReserve(FreePort.Find()).ShouldBeFalse();
}
