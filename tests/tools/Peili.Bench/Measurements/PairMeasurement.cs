using System.Globalization;
using System.Net;
using Peili.Bench.Clients;
using Peili.Bench.Results;
using Peili.Bench.Servers;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Measurements;

/// <summary>
/// 1 GiB from node to node under mutual TLS, and on to a client: two agents and two nginx, in turn. The node has an ingest of the blob, so the agent treats the client as
/// containerd, which verifies the blob itself.
/// </summary>
internal static class PairMeasurement
{
    private const int Rounds = 9;
    private const int LongRounds = 5;
    private const int ManyConnections = 8;
    private const int MostAttempts = 30;
    private const long LinkBits = 1_000_000_000;

    /// <summary>Starts the agents of holder and relay anew, with certificates, and leaves them so.</summary>
    public static async Task<IReadOnlyList<Figure>> RunAsync(Workbench bench, Screen screen, CancellationToken cancellationToken)
    {
        using var authority = new CertificateAuthority();
        var security = new SecurityFiles(Path.Combine(bench.Cluster.Directory, "security"), authority);
        var running = bench.Cluster.Nodes.Where(node => node.Agent.IsRunning).ToArray();
        await Task.WhenAll(running.Select(node => node.Agent.StopAsync(cancellationToken)));

        // The client is not containerd, and knows no secret.
        var options = new AgentOptions { Security = security, ExtraArguments = ["--registry-auth", "none"] };
        await Task.WhenAll(new[] { bench.Holder, bench.Relay }.Select(node => node.Agent.StartAsync(options, cancellationToken)));
        await bench.WaitReadyAsync(cancellationToken);
        await MeetAsync(bench, cancellationToken);
        await using var nginx = await NginxPair.StartAsync(bench.Holder, bench.Relay, bench.LargeFile, security, cancellationToken);
        using var ingest = new MadeUpIngest(bench.Relay, bench.LargeDigest, bench.LargeSize);
        var agents = new Pair(AgentProcess.RegistryEndpoint, bench.LargePath, [bench.Holder.Agent.Process.Id, bench.Relay.Agent.Process.Id]);
        var others = new Pair(NginxPair.Address, NginxPair.Path, nginx.ProcessIds);
        async Task<Result> MeasureAsync(string what, int connections, int rounds)
        {
            var (speeds, costs, agentCost, nginxCost) = (new List<double>(), new List<double>(), new List<double>(), new List<double>());
            for (var round = 0; round < rounds; round++)
            {
                var (speed, cost) = await RunAsync(bench.Relay, agents, connections, cancellationToken);
                var (nginxSpeed, otherCost) = await RunAsync(bench.Relay, others, connections, cancellationToken);
                speeds.Add(speed / nginxSpeed);
                costs.Add(cost / otherCost);
                agentCost.Add(cost);
                nginxCost.Add(otherCost);
                screen.Step(string.Create(
                    CultureInfo.InvariantCulture, $"{what}: agents {speed:0.0} Gbit/s, {cost:0.00} s/GiB; nginx {nginxSpeed:0.0} Gbit/s, {otherCost:0.00} s/GiB"));
            }

            return new Result(speeds.Median(), costs.Median(), agentCost.Median(), nginxCost.Median());
        }

        await MeasureAsync("1 stream, not counted", 1, 1);
        var one = await MeasureAsync("1 stream", 1, Rounds);
        var many = await MeasureAsync($"{ManyConnections} streams", ManyConnections, LongRounds);
        await bench.Holder.Machine.LimitSendingAsync(LinkBits, cancellationToken);
        var linked = await MeasureAsync("1 stream, over a link of 1 Gbit/s", 1, LongRounds);
        await bench.Holder.Machine.LimitSendingAsync(null, cancellationToken);
        return
        [
            new Figure("pair.cpu.vs_nginx", "CPU of two agents for a byte under TLS / of two nginx", one.Cost, "x", Target.AtMost(1.1)),
            new Figure("pair.cpu_s_per_gib", "CPU of two agents", one.AgentCost, "s/GiB"),
            new Figure("pair.nginx.cpu_s_per_gib", "CPU of two nginx", one.NginxCost, "s/GiB"),
            new Figure("pair.vs_nginx", "throughput, 1 stream, two agents / two nginx", one.Speed, "x", Target.AtLeast(1)),
            new Figure("pair.8.vs_nginx", $"the same, {ManyConnections} streams", many.Speed, "x", Target.AtLeast(1)),
            new Figure("pair.8.cpu.vs_nginx", $"CPU, {ManyConnections} streams", many.Cost, "x", Target.AtMost(0.9)),
            new Figure("pair.link.cpu.vs_nginx", "CPU, over a link of 1 Gbit/s", linked.Cost, "x", Target.AtMost(1.1)),

            // Both fill it.
            new Figure("pair.link.vs_nginx", "throughput, over a link of 1 Gbit/s", linked.Speed, "x", Target.AtLeast(0.99)),
        ];
    }

    /// <summary>A first handshake may take longer than a pull waits for it; until it has succeeded, blobs are left to upstream.</summary>
    private static async Task MeetAsync(Workbench bench, CancellationToken cancellationToken)
    {
        using var client = bench.Relay.Machine.CreateHttpClient();
        for (var attempt = 1; ; attempt++)
        {
            using var answer = await client.GetAsync(new Uri($"http://{AgentProcess.RegistryEndpoint}{bench.SmallPath}"), cancellationToken);
            if (answer.IsSuccessStatusCode)
            {
                return;
            }

            if (attempt == MostAttempts)
            {
                throw new InvalidOperationException($"the agents do not relay: {(int)answer.StatusCode}\n{bench.Relay.Agent.Log}");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }

    private static async Task<(double Speed, double Cost)> RunAsync(ClusterNode client, Pair pair, int connections, CancellationToken cancellationToken)
    {
        var before = pair.ProcessIds.Sum(ProcessorTime.Of);
        var result = await LoadClient.RunAsync(client.Machine, new Load(pair.Address, "GET", pair.Path) { Connections = connections }, cancellationToken);
        return (result.GigabitsPerSecond, (pair.ProcessIds.Sum(ProcessorTime.Of) - before) / result.Gibibytes);
    }

    private sealed record Pair(IPEndPoint Address, string Path, IReadOnlyList<int> ProcessIds);

    private sealed record Result(double Speed, double Cost, double AgentCost, double NginxCost);
}
