using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>The node has replaced the resolver's files that the agent's pod mounts.</summary>
public sealed class ReplacedResolverTests
{
    private const string Url = "https://registry.test";

    [Fact]
    public Task Pulls_need_probes_only_while_containerd_cannot_read_the_files() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            var hosts = node.Services.GetRequiredService<HostStates>();
            node.ResolverMounts = MountState.Detached;
            await node.PullAsync("team/app");
            node.Probes.ShouldBe(0);

            node.ReadsNodeFiles = false;
            (await node.PullAsync("private/app", ScriptedHost.Owner)).Answer!.Descriptor.ShouldBeNull();
            scene.Last.Requests.ShouldNotContain(request => request.HasPassword);
            hosts.ProbedHosts.ShouldHaveSingleItem().Value.ShouldBe(ProbeReason.ResolverReplaced);

            node.ReadsNodeFiles = true;
            await scene.Clock.DelayAsync(ResolverFile.RecheckInterval);
            (await node.PullAsync("private/app", ScriptedHost.Owner)).Answer!.Descriptor.ShouldNotBeNull();
            hosts.ProbedHosts.ShouldBeEmpty();
        });

    [Fact]
    public Task Without_the_files_and_without_probes_a_failure_is_no_outage() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
    {
        node.ResolverMounts = MountState.Detached;
        node.ReadsNodeFiles = false;
        node.CanProbe = false;
        scene.Last.ForAgent = Reachability.Rejected;

        (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Registry);
    });

    [Theory]
    [InlineData("/", true)]
    [InlineData("/v2/team/", false)]
    public Task A_page_of_what_may_be_a_former_server_is_an_outage_only_if_containerd_is_filtered_too(string forbidden, bool isOutage) =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
        {
            node.ResolverMounts = MountState.Detached;
            node.ReadsNodeFiles = false;
            scene.Last.IsFilteredForAgent = true;
            scene.Last.ForbiddenPaths = forbidden;

            var resolution = await node.PullAsync("team/app");

            resolution.Outcome.ShouldBe(isOutage ? ResolutionOutcome.Nodes : ResolutionOutcome.Registry);
        });
}
