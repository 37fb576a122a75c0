using System.Diagnostics;
using System.Globalization;
using Peili.Overlay.Simulation;
using Peili.Overlay.Simulation.Scenarios;

// Usage: Peili.Overlay.Simulation [directory for simulate.json] [scenario...]; without names, all of them. Those that measure memory run alone, the
// others side by side on all processors. `steady5` is a short form of `steady`, `restarts` of `n5000`'s churn. `quick` takes seconds: its traces tell whether a change of the code
// changed anything that members do.
const double Gibibyte = 1024.0 * 1024 * 1024;
var output = args.Length > 0 ? args[0] : "artifacts";
var figures = new Figures(Console.Out);
var clock = Stopwatch.StartNew();
var scenarios = new Dictionary<string, (double Gibibytes, Action Run)>
{
    ["steady"] = (0, () => SteadyHour.Run(figures, "n1000", 1, 1000, TimeSpan.FromHours(1), crashes: 40)),
    ["month"] = (0, () => BuildNode.Run(figures, "month", 7, announcements: 5_000_000)),
    ["partition"] = (0, () => HealedPartition.Run(figures, "n1000", 2, 1000, TimeSpan.FromMinutes(5))),
    ["adverse"] = (0, () => SteadyHour.Run(figures, "adverse300", 6, 300, TimeSpan.FromMinutes(5), crashes: 20, isAdverse: true)),
    ["deaths"] = (0, () =>
    {
        ManyDeaths.Run(figures, "deaths140", members: 140, deaths: 15, stalledShare: 0.02);
        ManyDeaths.Run(figures, "deaths140.starved", members: 140, deaths: 15, stalledShare: 0.3);
    }
    ),
    ["herd"] = (0, () => ColdStarts.Run(figures, nodes: [10, 100, 1000, 5000], megabytes: [10, 1000, 10_000])),
    ["huge"] = (0, () => ColdStarts.RunHuge(figures)),
    ["n5000"] = (8, () =>
    {
        AgentMemory.Run(figures, "n5000", members: 5000, digests: 800, atMost: 8);
        LargeCluster.Run(figures, "n5000", 3, 5000, digests: 800, TimeSpan.FromSeconds(60), churn: true);
    }
    ),
    ["n10000"] = (16, () => LargeCluster.Run(figures, "n10000", 4, 10_000, digests: 100, TimeSpan.FromSeconds(60), churn: false)),
    ["growth"] = (6, () => Growth.Run(figures)),
};
var shortForms = new Dictionary<string, (double Gibibytes, Action Run)>
{
    ["quick"] = (1, () =>
    {
        SteadyHour.Run(figures, "quick", 1, 100, TimeSpan.FromMinutes(2), crashes: 8);
        HealedPartition.Run(figures, "quick", 2, 100, TimeSpan.FromSeconds(60));
        LargeCluster.Run(figures, "quick200", 3, 200, digests: 100, TimeSpan.FromSeconds(30), churn: true);
    }
    ),
    ["steady5"] = (0, () => SteadyHour.Run(figures, "n1000", 1, 1000, TimeSpan.FromMinutes(5), crashes: 40)),
    ["restarts"] = (2, () => LargeCluster.Run(figures, "restarts1100", 3, 1100, digests: 100, TimeSpan.FromSeconds(10), churn: true, restarts: 500)),
    ["herd1000"] = (0, () => ColdStarts.Run(figures, nodes: [1000], megabytes: [1000])),
};
var chosen = args.Length > 1 ? args[1..] : [.. scenarios.Keys];
foreach (var (name, scenario) in shortForms)
{
    scenarios.Add(name, scenario);
}

if (Array.Find(chosen, name => !scenarios.ContainsKey(name)) is { } unknown)
{
    Console.Error.WriteLine($"There is no scenario {unknown}, only {string.Join(", ", scenarios.Keys)}");
    return 64;
}

Parallel.ForEach(chosen.Where(name => scenarios[name].Gibibytes == 0), name => scenarios[name].Run());
var available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / Gibibyte;
foreach (var name in chosen.Where(name => scenarios[name].Gibibytes > 0))
{
    if (scenarios[name].Gibibytes > available)
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name} is left out: it takes {scenarios[name].Gibibytes} GiB of memory, and there are {available:f0}"));
        continue;
    }

    scenarios[name].Run();
}

Directory.CreateDirectory(output);
var path = Path.Combine(output, "simulate.json");
File.WriteAllText(path + ".new", figures.ToJson());
File.Move(path + ".new", path, overwrite: true);
Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{clock.Elapsed.TotalSeconds:f0} s, written to {path}"));
return figures.Missed.Any() ? 1 : 0;
