using System.Runtime.CompilerServices;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>An open body from a peer.</summary>
/// <param name="answer">The peer's answer, which this instance owns.</param>
internal class BodyStream(PeerAnswer answer) : IDisposable
{
    private Stream? _stream;

    public PeerAnswer Answer => answer;

    /// <summary>The node that sent the last bytes.</summary>
    public Peer Peer { get; protected set; } = answer.Peer;

    /// <summary>True if the peer is still downloading the content itself.</summary>
    public bool IsGrowing => answer.Path.Count > 0;

    /// <summary>The reason why the last read returned no byte.</summary>
    public string Failure { get; private set; } = "the connection ended early";

    /// <summary>True if the peer closed the connection, and did not just fall silent.</summary>
    public bool WasClosed { get; protected set; }

    /// <summary>True while several nodes send it.</summary>
    public virtual bool IsSplit => false;

    /// <summary>Reads the next bytes. Returns zero if the peer ended, failed or stalled.</summary>
    /// <param name="buffer">The destination.</param>
    /// <param name="watch">Bounds the read.</param>
    /// <param name="timeout">The longest silence.</param>
    /// <param name="keepWaiting">Called each heartbeat of a silence. It ends the read by returning false.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public virtual async ValueTask<int> ReadAsync(
        Memory<byte> buffer, StallWatch watch, TimeSpan timeout, Func<ValueTask<bool>>? keepWaiting = null)
    {
        var stalled = watch.Begin(timeout, keepWaiting);
        try
        {
            _stream ??= await answer.OpenBodyAsync(stalled);
            var read = await _stream.ReadAsync(buffer, stalled);
            WasClosed = read == 0;
            return read;
        }
        catch (OperationCanceledException)
        {
            Failure = "it stopped sending";
            return 0;
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException)
        {
            Failure = exception.InnerException?.Message ?? exception.Message;
            WasClosed = true;
            return 0;
        }
        finally
        {
            watch.End();
        }
    }

    /// <summary>Reports the peer after the body has ended early. A parent may close a stream, as when its own download stalls.</summary>
    public virtual void Report(PeerHealth health, Digest? digest)
    {
        if (!WasClosed)
        {
            health.ReportStall(Peer, digest, Failure);
        }
        else if (!IsGrowing)
        {
            health.ReportFailure(Peer, digest, Failure);
        }
    }

    public virtual void Dispose() => answer.Dispose();
}
