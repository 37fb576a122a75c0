using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>
/// The real probe, which a test can end. An agent does not wait for its probes, because they end with its process. In a test's process
/// they would go on, and write into a hosts folder that is being deleted.
/// </summary>
internal sealed class StoppableProbe(ContainerdProbe probe) : IContainerdProbe, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private int _running;

    public async Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _running);
        try
        {
            if (_stopping.IsCancellationRequested)
            {
                throw new OperationCanceledException();
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
            return await probe.AskAsync(request, onSent, either.Token);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    /// <summary>Cancels the running probes and waits for them. Later ones do not start.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _running) == 0, "every probe ends");
    }

    public void Dispose() => _stopping.Dispose();
}
