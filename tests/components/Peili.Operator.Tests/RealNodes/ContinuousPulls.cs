using Peili.LocalCluster.Images;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>Has every node in turn pull an image that another one has, over and over. No pull may fail.</summary>
internal sealed class ContinuousPulls : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Task<int> _pulling;

    public ContinuousPulls(RealCluster cluster, string name) => _pulling = PullAsync(cluster, name);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Returns how many pulls there were, or throws if one has failed.</summary>
    public async Task<int> StopAsync()
    {
        await _stopping.CancelAsync();
        return await _pulling;
    }

    /// <summary>A test that has failed keeps its own failure, and its pulls do not go on into the next test of the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        Task stopped = StopAsync();
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task<int> PullAsync(RealCluster cluster, string name)
    {
        var pulls = 0;
        while (!_stopping.IsCancellationRequested)
        {
            var recipe = ImageRecipe.OneLayer(seed: HashCode.Combine(name, pulls), 100_000);
            var image = await cluster.Machines.PublishAsync(recipe, $"team/{name}", $"v{pulls}", Cancellation);
            foreach (var node in cluster.Nodes)
            {
                var pull = await node.Containerd.PullAsync(image.ByTag, cancellationToken: Cancellation);
                pull.Succeeded.ShouldBeTrue(pull.Error);
                pulls++;
            }

            await Task.Delay(s_pause, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return pulls;
    }
}
