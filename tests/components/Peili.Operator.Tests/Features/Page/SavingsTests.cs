using Microsoft.Extensions.DependencyInjection;
using Peili.Crds;
using Peili.Operator.Common;
using Peili.Operator.Features.Page;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.Page;

/// <summary>What was saved, on a real API server.</summary>
public sealed class SavingsTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Totals_survive_restarts_of_agent_and_operator_and_the_removal_of_a_node()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        var firstStart = agent.StartedAt;
        await scene.ApplyAsync("default");
        await ShouldCountAsync(ended: 0, total: 1000);
        await scene.AdvanceAsync(10);

        agent.Change(restarted => (restarted.StartedAt, restarted.FromPeers) = (firstStart.AddHours(1), 5000));
        await ShouldCountAsync(ended: 1000, total: 6000);
        await scene.StopOperatorAsync();
        await scene.StartOperatorAsync();
        await ShouldCountAsync(ended: 1000, total: 6000);
        await scene.AdvanceAsync(10);

        await scene.KubectlAsync("delete", "node", "a");
        await ShouldCountAsync(ended: 6000, total: 6000);

        Task ShouldCountAsync(long ended, long total) => Eventually.IsTrueAsync(
            async () =>
            {
                await scene.AdvanceAsync(5);
                var report = scene.Services.GetRequiredService<SavingsHistory>().Read();
                var stored = await scene.KubectlAsync(
                    "get", "configmap", "-n", OperatorScene.Namespace, SavingsStore.Name, "--ignore-not-found",
                    "-o=jsonpath={.data.ended}");
                return SavingsTotal.Parse(stored).FromPeers == ended && (report.FromPeers, report.Since) == (total, firstStart);
            },
            $"{ended} of {total} bytes are stored");
    }

    [Fact]
    public async Task The_next_leader_goes_on_with_the_savings_of_the_last_one_and_writes_nothing_while_no_byte_comes()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await Eventually.IsTrueAsync(
            () => scene.Services.GetRequiredService<LeaderState>().IsLeading
            && scene.Services.GetRequiredService<SavingsHistory>().Read().Buckets.Count > 0,
            "it leads, and counts");
        var saved = scene.Services.GetRequiredService<SavingsHistory>();
        await scene.Services.GetRequiredService<SavingsStore>().CountAsync(Cancellation);
        var start = saved.Read().Buckets[^1].Start;
        saved.Restore([new SavingsBucket(start - TimeSpan.FromMinutes(10), 7_000_000, 0), new SavingsBucket(start, 5_000_000, 1000)]);
        await scene.Services.GetRequiredService<SavingsStore>().CountAsync(Cancellation);

        // The count is the whole operator's, which makes its Secrets at this time. A store that wrote would do so each time.
        await Eventually.IsTrueAsync(
            async () =>
            {
                var writes = scene.Writes;
                await scene.Services.GetRequiredService<SavingsStore>().CountAsync(Cancellation);
                return scene.Writes == writes;
            },
            "counting writes nothing");
        (await scene.KubectlAsync("get", "configmap", "-n", OperatorScene.Namespace, SavingsStore.Name, "-o", "jsonpath={.data.buckets}")).ShouldContain(" 5000000 1000");

        await scene.StopOperatorAsync();
        await scene.StartOperatorAsync();

        await Eventually.IsTrueAsync(
            () => scene.Services.GetRequiredService<SavingsHistory>().Read().Buckets.Sum(bucket => bucket.FromPeers) == 12_000_000, "the new one has what the old one had");
    }
}
