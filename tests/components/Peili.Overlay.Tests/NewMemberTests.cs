namespace Peili.Overlay.Tests;

/// <summary>The first seconds of a member that joins a settled cluster.</summary>
public sealed class NewMemberTests
{
    private static readonly TimeSpan s_atOnce = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource<IReadOnlyList<PeerAddress>> _names = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_joins_through_its_addresses_while_the_name_server_is_silent(bool isKnownPeer)
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        var addresses = isKnownPeer ? node.KnownPeers : node.Seeds;
        addresses.Add(simulation.Nodes[0].Address);

        node.Start();

        simulation.RunFor(s_atOnce);
        node.Node!.HasReachedPeer.ShouldBeTrue();
    }

    [Fact]
    public void It_retries_with_new_addresses_while_the_name_server_is_silent()
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        node.Start();
        simulation.RunFor(s_atOnce);

        node.Seeds = [simulation.Nodes[0].Address];

        simulation.RunFor(TimeSpan.FromSeconds(1));
        node.Node!.HasReachedPeer.ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_names_only_it_concludes_nothing_before_they_resolve(bool findsPeer)
    {
        using var simulation = FactFromSimulation.Settled(8);
        var node = simulation.Add();
        node.ResolvedSeeds = _names.Task;
        node.Start();
        simulation.RunFor(TimeSpan.FromSeconds(3));
        node.Sees(node)!.Status.ShouldBe(MemberStatus.Warming);

        _names.SetResult(findsPeer ? [simulation.Nodes[0].Address] : []);

        simulation.RunFor(s_atOnce);
        node.Node!.HasReachedPeer.ShouldBe(findsPeer);
        simulation.RunUntil(() => node.Sees(node)!.Status == MemberStatus.Ready, TimeSpan.FromSeconds(5)).ShouldNotBeNull();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(20, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void Once_it_has_reached_a_peer_its_lookups_find_holders(int members, bool isUdpBlocked)
    {
        using var simulation = FactFromSimulation.Settled(members);
        simulation.Network.IsUdpCut = (_, _) => isUdpBlocked;
        var holder = simulation.Nodes[0];
        var key = simulation.NewKey();
        holder.Node!.Announce(key);
        simulation.RunFor(TimeSpan.FromSeconds(30));
        var node = simulation.Add();
        node.Seeds = [holder.Address];
        node.Start();

        simulation.RunUntil(() => node.Node!.HasReachedPeer, TimeSpan.FromSeconds(1)).ShouldNotBeNull();

        node.NamesFound(simulation, key).ShouldBe([holder.Name]);
    }
}
