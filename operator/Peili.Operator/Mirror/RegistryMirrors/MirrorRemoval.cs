using Peili.Crds;
using Peili.Kubernetes.Rest;
using Polly;
using Polly.Retry;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Deletes every RegistryMirror and waits until they are gone, which they are when the operator has put each of their nodes back. It only asks: the operator must be running.
/// </summary>
/// <param name="client">The cluster.</param>
/// <param name="time">The clock.</param>
/// <param name="output">Gets a line whenever what is waited for is something else.</param>
internal sealed class MirrorRemoval(ApiClient client, TimeProvider time, TextWriter output)
{
    private const string OperatorPods = "kubectl get pods -A -l app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private string _waiting = "";

    /// <summary>Deletes and waits.</summary>
    /// <exception cref="TimeoutException">Some are still there; they stay marked for deletion.</exception>
    /// <exception cref="ApiException">The API server refuses.</exception>
    public async Task RunAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        var removal = new ResiliencePipelineBuilder<bool> { Name = "registrymirrors-gone", TimeProvider = time }
            .AddRetry(new RetryStrategyOptions<bool>
            {
                ShouldHandle = attempt => new(
                    attempt.Outcome is { Exception: null, Result: false } or { Exception: ApiException { IsTransient: true } }
                        && time.GetElapsedTime(begun) < timeout),
                MaxRetryAttempts = int.MaxValue,
                Delay = s_interval,
            })
            .Build();
        if (!await removal.ExecuteAsync(async token => await RemoveAsync(token), cancellationToken))
        {
            throw new TimeoutException($"timed out after {timeout.TotalSeconds:0} s, waiting for {_waiting} Check that the operator is running, because it restores the nodes ({OperatorPods})");
        }

        await output.WriteLineAsync(
            "all RegistryMirrors are deleted; the events NotReleased and HostsLeft name nodes that could not be restored",
            cancellationToken);
    }

    /// <summary>Deletes those that are there, and says what they wait for.</summary>
    /// <returns>Whether none was there.</returns>
    private async Task<bool> RemoveAsync(CancellationToken cancellationToken)
    {
        var mirrors = await FindAsync(cancellationToken);
        var waiting = string.Join("; ", mirrors.Select(Describe));
        if (waiting != _waiting && mirrors.Count > 0)
        {
            await output.WriteLineAsync($"waiting for {_waiting = waiting}", cancellationToken);
        }

        // One that is created while others go as well: nobody would look after it soon.
        foreach (var mirror in mirrors.Where(mirror => mirror.Metadata.DeletionTimestamp is null))
        {
            await client.DeleteAsync(CrdKinds.RegistryMirror, mirror.Key, cancellationToken);
        }

        return mirrors.Count == 0;
    }

    private static string Describe(RegistryMirror mirror)
    {
        var progress = mirror.Status?.Conditions.FirstOrDefault(condition => condition is { Type: MirrorConditions.Progressing, Reason: "Deleting" or "Paused" });
        return $"RegistryMirror {mirror.Key.Name}: {progress?.Message ?? "The operator has not reconciled it yet."}";
    }

    private async Task<IReadOnlyList<RegistryMirror>> FindAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await client.ListAsync(CrdKinds.RegistryMirror, new ListOptions(), cancellationToken)).Items;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            return []; // Their definition is not there.
        }
    }
}
