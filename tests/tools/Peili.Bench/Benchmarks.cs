using Peili.Bench.Coverage;
using Peili.Bench.Field;
using Peili.Bench.Herd;
using Peili.Bench.Large;
using Peili.Bench.LoadedImages;
using Peili.Bench.Many;
using Peili.Bench.NewNodes;
using Peili.Bench.Rollout;
using Peili.Bench.Soak;
using Peili.Bench.Worst;

namespace Peili.Bench;

/// <summary>
/// The list of all benchmarks. scripts/test/list-benchmarks reads this file as text, so that listing needs no build.
/// Keep the name and the summary of each entry on its first line.
/// </summary>
internal static class Benchmarks
{
    private static readonly Benchmark[] s_all =
    [
        new("agent", "The agent: the next nine benchmarks, and its start time, idle cost and relay delays",
            arguments => BenchCommand.RunAsync(BenchPart.Agent, arguments)),
        new("light", "An agent's memory and CPU time: alone, with peers, and during 20 transfers",
            arguments => BenchCommand.RunAsync(BenchPart.Light, arguments)),
        new("serve", "Serving a blob of 1 GiB, compared with nginx",
            arguments => BenchCommand.RunAsync(BenchPart.Serve, arguments)),
        new("metrics", "The cost of collecting and scraping metrics",
            arguments => BenchCommand.RunAsync(BenchPart.Metrics, arguments)),
        new("pair", "1 GiB through two agents under mutual TLS, compared with two nginx servers",
            arguments => BenchCommand.RunAsync(BenchPart.Pair, arguments)),
        new("miss", "The time that an agent adds to the pull of an image that no peer has",
            arguments => BenchCommand.RunAsync(BenchPart.Miss, arguments)),
        new("keep", "The time that keeping layers adds to a pull",
            arguments => BenchCommand.RunAsync(BenchPart.Keep, arguments)),
        new("burst", "The memory of two agents while a node pulls 67 images at once",
            arguments => BenchCommand.RunAsync(BenchPart.Burst, arguments)),
        new("healthy", "Pulls of small images from a healthy registry, with and without an agent",
            arguments => BenchCommand.RunAsync(BenchPart.Healthy, arguments)),
        new("busy", "CI nodes that pull, cancel and delete builds, with and without agents",
            arguments => BenchCommand.RunAsync(BenchPart.Busy, arguments)),
        new("tls", "The time, CPU time and memory that TLS between containerd and its agent adds to a pull from a peer",
            arguments => BenchCommand.RunAsync(BenchPart.Tls, arguments)),
        new("herd", "Eight nodes pull one new image, with and without agents (--containerd 2.1 --pieces)",
            HerdCommand.RunAsync),
        new("many", "140 real nodes, with and without agents: idle cost, rollouts, an outage and a restart (--nodes 40)",
            ManyCommand.RunAsync),
        new("worst", "A pull under each of a table of faults, with and without an agent (--containerd 2.1 --pieces)",
            WorstCommand.RunAsync),
        new("large", "Blobs of gigabytes: transfers, unpacking, staging and small disks (--megabytes 500 --only sources)",
            LargeCommand.RunAsync),
        new("field", "Pulls over four kinds of network, with and without agents (--only edge.layers5)",
            FieldCommand.RunAsync),
        new("soak", "20 minutes of pulls while agents, containerd, links and the registry fail (--seed 2 --rtt 30)",
            SoakCommand.RunAsync),
        new("operator", "The operator with 5,000 nodes and 10,000 workloads (500: the number of nodes)",
            arguments => BenchCommand.RunAsync(BenchPart.Operator, arguments)) { UsesKubernetes = true },
        new("workloads", "Only the operator's work for the images of workloads (500: the number of nodes)",
            arguments => BenchCommand.RunAsync(BenchPart.Workloads, arguments)) { UsesKubernetes = true },
        new("rollout", "A DaemonSet's rollout of a large image: without Peili, with the mirror, with staging (--nodes 5)",
            RolloutCommand.RunAsync) { UsesKubernetes = true },
        new("new-node", "The time until a new node pulls from a peer and loses its startup taint (--rounds 5)",
            NewNodeCommand.RunAsync) { UsesKubernetes = true },
        new("coverage", "kubectl peili coverage for 2,000 images (--images 500)",
            CoverageCommand.RunAsync) { UsesKubernetes = true },
        new("load", "kubectl peili load: 500 MB, a pushed rebuild, and 600 images (--megabytes 100 --images 100)",
            LoadCommand.RunAsync) { UsesKubernetes = true },
    ];

    /// <summary>Returns null if no benchmark has this name.</summary>
    public static Benchmark? Find(string? name) => Array.Find(s_all, benchmark => benchmark.Name == name);
}
