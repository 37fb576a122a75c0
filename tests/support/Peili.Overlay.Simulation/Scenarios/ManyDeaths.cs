namespace Peili.Overlay.Simulation.Scenarios;

/// <summary>Many members crash in the same moment, on links with 1 % loss, while a share of all members is stalled at any moment.</summary>
internal static class ManyDeaths
{
    private const int Rounds = 10;

    public static void Run(Figures figures, string name, int members, int deaths, double stalledShare)
    {
        var seconds = new Samples();
        var falseDeaths = 0;
        for (var seed = 1UL; seed <= Rounds; seed++)
        {
            using var simulation = new Simulation(seed);
            simulation.Network.Loss = 0.01;
            simulation.AddSettled(members);
            var watch = new ViewWatch(simulation);
            new Stalls(simulation, stalledShare).Begin();
            simulation.RunFor(TimeSpan.FromSeconds(30));

            var dead = simulation.Nodes.OrderBy(_ => simulation.Random.Next()).Take(deaths).ToList();
            dead.ForEach(node => node.Crash());
            dead.ForEach(node => watch.Expect(node, lives: false, evenStalled: true, seconds));
            simulation.RunFor(TimeSpan.FromMinutes(2));
            watch.EndAll();
            falseDeaths += watch.FalseDeaths;
        }

        figures.Add($"{name}.known_s", seconds.Maximum);
        figures.Add($"{name}.p50_s", seconds.Percentile(0.5));
        figures.Add($"{name}.false_deaths", falseDeaths);
    }
}
