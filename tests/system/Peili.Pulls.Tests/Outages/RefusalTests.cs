using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>containerd passes the agent's explanation of a refusal on to kubelet, which puts it into the pod's event.</summary>
public sealed class RefusalTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Fact]
    public Task The_error_of_a_pull_without_a_grant_explains_the_refusal_and_the_outage() => OnEachReleaseAsync(
        async node =>
        {
            var registry = Nodes.Internet.Add(Behavior.DockerHub);
            var image = await Nodes.PushHeldAsync(registry, $"{FakeRegistry.PrivatePrefix}app", node);
            registry.Fault = new Fault(Step.Registry, Failure.Status503);

            var byTag = await PullAsync(node, image.ByTag, FakeRegistry.Stranger);
            var byDigest = await PullAsync(node, image.ByDigest);
            registry.Fault = null;

            byTag.Error.ShouldNotBeNull().ShouldMatch("nodes have this image, but the pull's credentials have no grant.* failed: .*503");
            byTag.Error.ShouldNotContain(FakeRegistry.Stranger.Password);
            byDigest.Error.ShouldNotBeNull().ShouldContain("nodes have this image, but a pull without credentials has no grant");
        });
}
