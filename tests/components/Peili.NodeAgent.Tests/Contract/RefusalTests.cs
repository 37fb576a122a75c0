using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Status.Operations;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>A pull that the nodes refuse for lack of a grant is explained to its client, in the log and in the statuses.</summary>
public sealed class RefusalTests
{
    [Fact]
    [Tier(Tier.E2E)]
    public async Task A_refusal_is_reported_and_an_image_that_no_node_has_is_none()
    {
        var image = TestImage.Create("registry.test/team/app:1", layers: 1, layerSize: 100);
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsPulledAsync(image);
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(503));
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("registry.test"));
        hosts.Write("registry.test/hosts.toml", $"server = \"http://{upstream.Address}\"\n\n[host]\n");
        await using var agent = await TestAgent.StartAsync(containerd, [], options =>
        {
            HostsTarget.SetReleased(options.StatePath, released: true);
            return options with { ResolveTags = TagResolution.WhenUpstreamDown, HostsDirectory = hosts.Path };
        });

        var held = await RawClient.GetAsync(agent.Registry, "/v2/team/app/manifests/1?ns=registry.test");
        await RawClient.GetAsync(agent.Registry, "/v2/team/app/manifests/1?ns=registry.test");
        await RawClient.GetAsync(agent.Registry, "/v2/team/app/manifests/absent?ns=registry.test");

        held.Status.ShouldBe(404);
        agent.Log.AtLeast(LogLevel.Warning).Where(line => line.Contains("has no grant", StringComparison.Ordinal))
            .ShouldHaveSingleItem().ShouldContain($"Refused {image.Name} in an outage: nodes have this image");
        agent.Services.GetRequiredService<StatusReport>().Read().Refusals.ShouldHaveSingleItem().Image.ShouldBe(image.Name);
        agent.Services.GetRequiredService<NodeStatus>().Read(new StatusRequest()).Grants.RefusedImages.ShouldBe([image.Name]);
    }

    [Fact]
    public void Refusals_are_bounded_and_leave_the_status_before_the_list_of_pulls()
    {
        var time = new FakeTimeProvider();
        using var refused = new RefusedPulls(time, NullLogger<RefusedPulls>.Instance);

        foreach (var tag in Enumerable.Range(0, 200))
        {
            var resolution = new Resolution(ContentRequest.Parse($"registry.test/app:{tag}")!, PullCredentials.Of("robot", "hunter2"));
            refused.Record(resolution).ShouldNotMatch("robot|hunter2");
        }

        (refused.List().Count, refused.ListCurrentImages().Count).ShouldBe((100, 10));
        time.Advance(TimeSpan.FromMinutes(10));
        (refused.List().Count, refused.ListCurrentImages().Count).ShouldBe((100, 0));
        time.Advance(TimeSpan.FromMinutes(50));
        refused.List().ShouldBeEmpty();
    }
}
