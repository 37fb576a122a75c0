using Peili.NodeAgent.Peers;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// When a node that failed or held up the others may send parts of a blob again. In minutes of transfer every disk and link pauses once, so it is soon the first time,
/// and four times later with each failure in a row. For one thread at a time.
/// </summary>
internal sealed class Probation(TimeProvider time)
{
    /// <summary>After so many bytes, a failure is a first one again.</summary>
    private const long Proven = 8 * 1024 * 1024;

    private const double FirstSeconds = 0.25;
    private const double Factor = 4;

    private readonly Dictionary<Peer, (int Failures, long At)> _left = [];

    /// <summary>Takes note of a stream that ended badly. Streams of a node that end together count once.</summary>
    /// <param name="peer">Its node.</param>
    /// <param name="sent">The bytes that it had sent.</param>
    public void Add(Peer peer, long sent)
    {
        if (!Bars(peer))
        {
            _left[peer] = (FailuresOf(peer, sent) + 1, time.GetTimestamp());
        }
    }

    /// <summary>How often in a row a node failed before a stream that has sent so many bytes.</summary>
    public int FailuresOf(Peer peer, long sent) => sent >= Proven ? 0 : _left.GetValueOrDefault(peer).Failures;

    /// <summary>Whether a node still has to wait.</summary>
    public bool Bars(Peer peer) => _left.TryGetValue(peer, out var left) && time.GetElapsedTime(left.At).TotalSeconds < FirstSeconds * Math.Pow(Factor, left.Failures - 1);
}
