using Microsoft.Extensions.DependencyInjection;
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
