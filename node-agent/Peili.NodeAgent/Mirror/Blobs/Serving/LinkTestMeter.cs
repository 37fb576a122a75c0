using System.Net;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>
/// Measures what this node's link carries while others test it. One test gets only its share, beside the node's downloads and the tests
/// of its other children. So tests that overlap are one measurement. Thread-safe.
/// </summary>
internal sealed class LinkTestMeter(BeginLinkCount beginCount, IOverlayHost overlay, TimeProvider time)
{
    private readonly Lock _lock = new();
    private Func<long> _countReceived = () => 0;
    private int _running;
    private long _testBytes;
    private long _startedAt;
    private long _endedAt;

    /// <summary>Records the start of a test.</summary>
    public void Begin()
    {
        var startedAt = time.GetTimestamp();
        var countReceived = beginCount(overlay.AdvertisedAddress?.Address ?? IPAddress.None);
        lock (_lock)
        {
            if (_running == 0)
            {
                _countReceived = countReceived;
                _testBytes = 0;
                _startedAt = startedAt;
            }

            _running++;
        }
    }

    public void Add(long bytes)
    {
        lock (_lock)
        {
            _testBytes += bytes;
        }
    }

    public void End()
    {
        lock (_lock)
        {
            _running--;
            _endedAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns the bytes a second of the latest tests and all other traffic together; 0 without a usable measurement.</summary>
    public long ReadRate()
    {
        Func<long> countReceived;
        long testBytes;
        TimeSpan testTime;
        TimeSpan age;
        lock (_lock)
        {
            countReceived = _countReceived;
            testBytes = _testBytes;
            age = time.GetElapsedTime(_startedAt);
            testTime = _running > 0 ? age : time.GetElapsedTime(_startedAt, _endedAt);
        }

        // Even a poor link passes a short burst at once.
        if (testTime < TransferTiming.Tick || age - testTime > TransferTiming.RelayStall)
        {
            return 0;
        }

        // Some drivers refresh their counters only once a second. The test's bytes alone would make a busy link look poor.
        var received = countReceived();
        if (received == 0)
        {
            return 0;
        }

        var otherBytes = Math.Max(0, received - testBytes);
        return (long)((testBytes / testTime.TotalSeconds) + (otherBytes / age.TotalSeconds));
    }
}
