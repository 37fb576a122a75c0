using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>By default, a pull gets from the nodes what the registry last gave to its credentials.</summary>
public sealed class GrantTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const string Private = $"{FakeRegistry.PrivatePrefix}app";

    private static readonly Fault s_down = new(Step.Registry, Failure.ConnectionRefused);

    /// <summary>The holders have the default, so Serve on the pulling node must open nothing.</summary>
    [Theory]
    [InlineData(Policy.Default)]
    [InlineData(Policy.ServePrivateImages)]
    public Task Only_the_right_secret_gets_a_private_image_and_everybody_a_public_one(Policy policy) => CompareAsync(
        Enum.GetValues<Access>().Select((access, index) =>
            new Situation { Behavior = Behavior.DockerHub, Fault = s_down, Access = access, ByDigest = index % 2 == 1 }),
        policy);

    /// <summary>Other tests allow minutes, for the hashes of earlier situations. Agents that have just started have none waiting.</summary>
    [Fact]
    public async Task Grant_follows_its_pull_within_a_minute_and_serves_an_outage()
    {
        await Nodes.PrepareAsync(Nodes.Policy ?? Policy.Default);
        await Nodes.RestartAsync();
        var holder = Nodes.WithAgent(ContainerdRelease.V2_1);
        var asker = Nodes.WithAgent(ContainerdRelease.V1_7);
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = registry.Push(Private, await Nodes.BuildAsync());

        await OutageCluster.HoldAsync(holder, image, asker);

        await OutageCluster.EventuallyAsync(
            async () => await OutageCluster.ReadGrantAsync(asker, image) == "Credentials", () => $"{asker.Name} finds the grant");
        registry.Fault = new Fault(Step.Registry, Failure.Status503);
        await ShouldPullAsync(asker, registry, image, FakeRegistry.Owner);
        registry.Fault = null;
    }

    [Fact]
    public async Task Grant_outlives_its_maker_and_a_restart_and_opens_no_other_repository()
    {
        await Nodes.PrepareAsync();
        var (maker, asker) = (Nodes.WithAgent(ContainerdRelease.V1_7), Nodes.WithAgent(ContainerdRelease.V2_1));
        var holder = Nodes.Holders[0];
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var open = await Nodes.PushHeldAsync(registry, "team/app", asker);
        var image = registry.Push(Private, await Nodes.BuildAsync());
        await OutageCluster.HoldAsync(maker, image, holder);
        await OutageCluster.WaitForGrantAsync(asker, image, "Credentials");
        await OutageCluster.WaitForGrantAsync(asker, open, "Everybody");
        registry.Fault = s_down;

        // The registry is down, so this holder can only inherit the grant.
        await OutageCluster.HoldAsync(holder, image, asker);
        await OutageCluster.EventuallyAsync(() => Task.FromResult(Stores(holder, registry, Private)), () => "the holder stores the grant");
        Stores(asker, registry, Private).ShouldBeFalse();
        await Task.WhenAll(maker.Agent.StopAsync(Cancelled), holder.Agent.StopAsync(Cancelled));
        try
        {
            await holder.Agent.StartAsync(holder.Agent.Options, Cancelled);
            await OutageCluster.WaitAnnouncedAsync(holder, [.. image.Image.Blobs.Select(blob => blob.Digest), image.ByTag], asker);
            await OutageCluster.WaitForGrantAsync(asker, image, "Credentials");

            (await PullAsync(asker, image.ByTag)).Succeeded.ShouldBeFalse();
            (await PullAsync(asker, $"{registry.Name}/{open.Repository}@{image.Image.Root.Digest}")).Succeeded.ShouldBeFalse();
            await ShouldPullAsync(asker, registry, image, FakeRegistry.Owner);
        }
        finally
        {
            registry.Fault = null;
            await maker.Agent.StartAsync(maker.Agent.Options, Cancelled);
            await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        }
    }

    [Fact]
    public async Task Public_image_from_before_the_agent_gets_its_grant_and_a_deletion_removes_none()
    {
        await Nodes.PrepareAsync();
        var (holder, asker) = (Nodes.Holders[0], Nodes.WithAgent(ContainerdRelease.V2_1));
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var deleted = await Nodes.PushHeldAsync(registry, Private, asker);
        await OutageCluster.WaitForGrantAsync(asker, deleted, "Credentials");
        registry.Delete(Private);
        (await PullAsync(asker, deleted.ByTag, FakeRegistry.Owner)).Error.ShouldNotBeNull().ShouldContain("not found");

        // An image that gets its name by ctr has passed no agent.
        var source = await Nodes.PushHeldAsync(registry, "team/source", asker);
        var named = registry.Push("team/old", source.Image);
        (await holder.Containerd.RunCtrAsync(["images", "tag", source.ByTag, named.ByTag], Cancelled)).OutputOrThrow("ctr images tag");

        await OutageCluster.WaitForGrantAsync(asker, named, "Everybody");
        await OutageCluster.WaitForGrantAsync(asker, deleted, "Credentials");
    }

    [Fact]
    public Task Any_refusal_removes_a_grant_and_the_next_success_restores_it() => OnEachReleaseAsync(
        async node =>
        {
            var registry = Nodes.Internet.Add(Behavior.DockerHub);
            var image = await Nodes.PushHeldAsync(registry, Private, node);
            var closed = await Nodes.PushHeldAsync(registry, "team/app", node);
            await OutageCluster.WaitForGrantAsync(node, image, "Credentials");
            await OutageCluster.WaitForGrantAsync(node, closed, "Everybody");
            registry.IsOwnerRevoked = true;
            registry.MakePrivate(closed.Repository);

            await PullAsync(node, $"{registry.Name}/{Private}:not-held", FakeRegistry.Owner);
            await PullAsync(node, closed.ByTag, FakeRegistry.Stranger);

            await OutageCluster.WaitForGrantAsync(node, image, "None");
            await OutageCluster.WaitForGrantAsync(node, closed, "None");
            registry.IsOwnerRevoked = false;
            await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);
            await OutageCluster.WaitForGrantAsync(node, image, "Credentials");
        });

    private static bool Stores(ClusterNode node, FakeRegistry registry, string repository) =>
        OutageCluster.ReadGrants(node, registry, repository) is not null;
}
