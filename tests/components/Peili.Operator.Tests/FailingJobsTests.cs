using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.Hosting;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

public sealed class FailingJobsTests(SharedControlPlane shared)
{
    [Fact]
    public async Task While_every_job_fails_a_node_is_set_up_and_the_mirror_is_degraded_until_they_recover()
    {
        using var jobs = new BreakableJobs();
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.StopOperatorAsync();
        await scene.StartOperatorAsync(options => options with { PageAddress = new IPEndPoint(IPAddress.Loopback, 0) }, jobs.Wrap);
        var failures = scene.Services.GetRequiredService<FailureTable>();
        await scene.ApplyAsync("default");

        await jobs.BreakAsync();
        await Eventually.IsTrueAsync(() => failures.Read().Count == jobs.Names.Count, "every job has failed");
        await scene.AddNodeAsync("a");

        await scene.NodeIsReadyAsync("a");
        jobs.Names.ShouldContain("cold starts");
        (await scene.ConditionAsync("Degraded", "True", reason: "ReconcileFailed")).Message.ShouldContain(BreakableJobs.Cause);

        jobs.Mend();

        await Eventually.IsTrueAsync(
            async () =>
            {
                await scene.AdvanceAsync(seconds: 2);
                return failures.Read().Count == 0;
            },
            "every entry clears");
        await scene.ConditionAsync("Degraded", "False");
    }
}
