using System.Threading.Channels;

namespace Peili.NodeAgent.Common;

/// <summary>Wakes one loop. Signals that arrive while the loop is busy count as one.</summary>
internal sealed class WakeSignal
{
    private readonly Channel<bool> _signals =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void Set() => _signals.Writer.TryWrite(true);

    /// <summary>Waits for a signal, and takes it.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken) => await _signals.Reader.ReadAsync(cancellationToken);
}
