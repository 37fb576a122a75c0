using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.Hosting;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

[Tier(Tier.E2E)]
public sealed class FailingJobsTests(Nodes nodes)
{
    [Fact]
    public async Task While_every_job_fails_a_pull_in_an_outage_works_and_the_status_names_each_until_it_recovers()
    {
        using var files = new TestDirectory();
        using var jobs = new BreakableJobs();
        await using var containerd = await ContainerdProcess.StartAsync();
        var hosts = Directory.CreateDirectory(files.PathOf("certs.d/registry.test")).Parent!.FullName;
        files.Write("certs.d/registry.test/hosts.toml", $"server = \"http://{FreePort.Find()}\"\n[host]\n");
        await using var holder = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "holder", [], options => options with { ResolveTags = TagResolution.WhenUpstreamDown });
        await using var agent = await TestAgent.StartInOverlayAsync(
            containerd,
            "unwell",
            [holder.Peer],
            options => options with
            {
                HostsDirectory = hosts,
                RegistryAddress = FreePort.Find(),
                ResolveTags = TagResolution.WhenUpstreamDown,
            },
            jobs.Wrap);
        var status = agent.Services.GetRequiredService<NodeStatus>();
        var failures = agent.Services.GetRequiredService<FailureTable>();
        await Eventually.IsTrueAsync(() => status.ReadEssentials() is { NotReady: "", Check: not null }, "the agent is ready");
        foreach (var reference in nodes.Image.Blobs.Keys.Select(digest => $"{digest}").Append(nodes.Image.Name))
        {
            await agent.WaitForHolderAsync(reference);
        }

        await jobs.BreakAsync();
        await Eventually.IsTrueAsync(() => failures.Read().Count == jobs.Names.Count, "every job has failed");
        await containerd.CtrAsync("content", "fetch", "--all-platforms", "--hosts-dir", hosts, nodes.Image.Name);

        jobs.Names.ShouldContain("layer keeper");
        var messages = jobs.Names.Select(name => $"{name}: {BreakableJobs.Cause}").ToList();
        messages.ShouldBeSubsetOf(status.ReadEssentials().Check.Findings.Select(finding => finding.Message));
        var (exitCode, output, _) = await AgentExecutable.RunAsync(["status", "--ops-address", $"{agent.Operations}"]);
        exitCode.ShouldBe(0);
        messages.ForEach(message => output.ShouldContain(message));
        (await agent.ScrapeAsync())["peili_agent_jobs_failing"].Samples.Single().Value.ShouldBe(jobs.Names.Count);
        (await RawClient.GetAsync(agent.Operations, "/readyz")).Status.ShouldBe((int)HttpStatusCode.OK);
        (await RawClient.GetAsync(agent.Operations, "/livez")).Status.ShouldBe((int)HttpStatusCode.OK);

        jobs.Mend();

        await Eventually.IsTrueAsync(() => failures.Read().Count == 0, "every entry clears");
        await Eventually.IsTrueAsync(
            async () => (await holder.LocateAsync(nodes.Image.Name)).Holders.Any(other => other is { Node: "unwell", Announced: true }),
            "the jobs catch up, and announce the image");
    }
}
