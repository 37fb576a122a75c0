namespace Peili.Bench;

/// <summary>The benchmarks that <see cref="BenchCommand"/> runs. <see cref="Benchmarks"/> describes each.</summary>
internal enum BenchPart
{
    Agent,
    Light,
    Serve,
    Metrics,
    Pair,
    Miss,
    Keep,
    Burst,
    Healthy,
    Busy,
    Tls,
    Operator,
    Workloads,
}
