using System.Collections.Concurrent;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>How fast this node's containerd gets blobs from each upstream registry by itself, all of them together, as a long average.</summary>
internal sealed class UpstreamRates
{
    private const int MostRegistries = 256;

    /// <summary>A sample has as many seconds, or bytes: containerd writes a mebibyte at a time.</summary>
    private const double SampleSeconds = 2;
    private const long SampleBytes = 8 * 1024 * 1024;

    /// <summary>Seconds over which the average is taken.</summary>
    private const double AverageSeconds = 30;

    private readonly ConcurrentDictionary<string, Rate> _registries = new(StringComparer.OrdinalIgnoreCase);
    private readonly Rate _untracked = new();

    /// <summary>Bytes a second; 0 while nothing is known.</summary>
    public double Of(string registry) => _registries.TryGetValue(registry, out var rate) ? Volatile.Read(ref rate.Average) : 0;

    /// <summary>Forgets a rate that this node's link no longer carries.</summary>
    public void Forget(string? registry) => Volatile.Write(ref Find(registry).Average, 0);

    /// <summary>Records bytes from upstream.</summary>
    public void AddDirect(string? registry, long bytes) => Interlocked.Add(ref Find(registry).Direct, bytes);

    /// <summary>Records bytes from another node. What upstream gives beside them is not all that it can.</summary>
    public void AddRelayed(string? registry, long bytes) => Interlocked.Add(ref Find(registry).Relayed, bytes);

    /// <summary>Returns the time that a small blob took, as an average; zero if unknown.</summary>
    public TimeSpan LatencyOf(string registry) => _registries.TryGetValue(registry, out var rate) ? rate.Latency.Smoothed : default;

    /// <summary>Records the time that a small blob took.</summary>
    public void AddLatency(string registry, TimeSpan sample) => Find(registry).Latency = Find(registry).Latency.Add(sample);

    /// <summary>Takes what has come into the averages. Called at short intervals while containerd fetches.</summary>
    /// <param name="elapsed">Since it was last called.</param>
    /// <param name="isDownloading">True if a large blob is still being downloaded. Only then does the time measure a rate.</param>
    public void Settle(TimeSpan elapsed, bool isDownloading)
    {
        foreach (var rate in _registries.Values)
        {
            rate.Settle(elapsed.TotalSeconds, isDownloading);
        }
    }

    private Rate Find(string? registry) => registry is null ? _untracked
        : _registries.GetValueOrDefault(registry)
            ?? (_registries.Count < MostRegistries ? _registries.GetOrAdd(registry, new Rate()) : _untracked);

    private sealed class Rate
    {
        public long Direct;
        public long Relayed;
        public double Average;
        public RoundTripTime Latency;
        private double _seconds;
        private long _bytes;

        public void Settle(double seconds, bool isDownloading)
        {
            var direct = Interlocked.Exchange(ref Direct, 0);
            var relayed = Interlocked.Exchange(ref Relayed, 0);

            // Without a download to the end of the interval, the bytes show only a lower bound of the rate.
            var isLowerBound = !isDownloading && _bytes + direct < SampleBytes;
            if (relayed > 0 || isLowerBound)
            {
                _seconds = 0;
                _bytes = 0;
                return;
            }

            // The wait for the first byte is no part of the rate.
            if (direct == 0 && _bytes == 0)
            {
                return;
            }

            _bytes += direct;
            _seconds += seconds;
            if (_seconds >= SampleSeconds || _bytes >= SampleBytes)
            {
                var rate = _bytes / Math.Max(_seconds, 0.001);
                Volatile.Write(ref Average, Average == 0 ? rate : Average + ((rate - Average) * Math.Min(1, _seconds / AverageSeconds)));
                _seconds = 0;
                _bytes = 0;
            }
        }
    }
}
