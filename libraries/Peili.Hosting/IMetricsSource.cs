using System.Diagnostics.Metrics;

namespace Peili.Hosting;

/// <summary>A feature's part of a program's metrics.</summary>
public interface IMetricsSource
{
    /// <summary>Creates its instruments.</summary>
    void AddInstruments(Meter meter);
}
