using System.Diagnostics.Metrics;
using System.Reflection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Peili.Crds;
using Peili.Hosting;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Hosting;

/// <summary>
/// All metrics of the operator; docs/reference/metrics.md says what each is for. No label is ever a node's name or an address.
/// </summary>
internal sealed class OperatorMetrics : IDisposable
{
    /// <summary>Per instrument; those above are added up in one.</summary>
    private const int MostSeries = 250;

    private static readonly string[] s_truths = ["true", "false"];

    private readonly MeterProvider _provider;
    private readonly MetricScrapes _scrapes;

    public OperatorMetrics(
        OperatorMeter meter,
        ClusterCache cache,
        AgentAddresses addresses,
        IEnumerable<ControllerQueue> queues,
        LeaderState leadership,
        IEnumerable<IMetricsSource> features,
        IServiceProvider services)
    {
        Add(meter.Meter, cache, queues, leadership);
        meter.Meter.CreateObservableGauge(
            "peili.operator.agents", () => CountAgents(cache, addresses), "{agent}", "Nodes with an agent, by whether it is ready.");
        foreach (var feature in features)
        {
            feature.AddInstruments(meter.Meter);
        }

        _provider = MetricScrapes.AddTo(Sdk.CreateMeterProviderBuilder()
            .AddMeter(OperatorMeter.Name)
            .AddView(instrument => meter.Has(instrument) ? new MetricStreamConfiguration { CardinalityLimit = MostSeries } : MetricStreamConfiguration.Drop)).Build();
        _scrapes = new MetricScrapes(_provider, services);
    }

    /// <summary>Answers a scrape.</summary>
    public Task ScrapeAsync(HttpContext http) => _scrapes.AnswerAsync(http);

    public void Dispose() => _provider.Dispose();

    private static void Add(Meter meter, ClusterCache cache, IEnumerable<ControllerQueue> queues, LeaderState leadership)
    {
        var version = typeof(OperatorMetrics).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
        meter.CreateObservableGauge(
            "peili.operator.build.info", () => new Measurement<long>(1, new KeyValuePair<string, object?>("version", version)), description: "The running version; always 1.");
        meter.CreateObservableGauge("peili.operator.leader", () => leadership.IsLeading ? 1 : 0, description: "1 if this replica is the leader.");
        meter.CreateObservableGauge("peili.operator.synced", () => cache.HasSynced ? 1 : 0, description: "1 if this replica has loaded the cluster's objects.");
        meter.CreateObservableGauge(
            "peili.operator.queue.depth",
            () => queues.Select(queue => new Measurement<long>(queue.Items.Count, LabelOf(queue))),
            "{item}",
            "Objects that are queued for a reconcile, by controller.");
        meter.CreateObservableGauge(
            "peili.operator.queue.age",
            () => queues.Select(queue => new Measurement<double>(queue.Items.OldestAge.TotalSeconds, LabelOf(queue))),
            "s",
            "Time that the oldest queued object has waited, by controller.");
        meter.CreateObservableGauge("peili.operator.nodes", () => CountNodes(cache), "{node}", "Selected nodes by flavor, by verdict, and by whether they are ready.");
        meter.CreateObservableGauge("peili.operator.mirrors", () => CountMirrors(cache), "{mirror}", "RegistryMirrors by whether they are ready.");
        meter.CreateObservableGauge(
            "peili.operator.upstream.down.nodes", () => CountOutages(cache), "{node}", "Nodes for which an upstream registry is down.");
    }

    private static IEnumerable<Measurement<long>> CountNodes(ClusterCache cache) => cache.Statuses.Items.Values
        .Where(node => node.Status is not null)
        .GroupBy(node => (node.Status!.Flavor, node.Status.Verdict, Ready: ReadinessOf(node.Status.Conditions)))
        .Select(nodes => new Measurement<long>(
            nodes.Count(), new("flavor", nodes.Key.Flavor), new("verdict", LabelOf(nodes.Key.Verdict)), new("ready", nodes.Key.Ready)));

    /// <summary>Counts by the nodes, because an agent that crashes, or has no pod, cannot count itself.</summary>
    private static Measurement<long>[] CountAgents(ClusterCache cache, AgentAddresses addresses)
    {
        if (!cache.HasSynced)
        {
            return [];
        }

        var nodes = cache.Nodes.Items.Values.Where(addresses.HasAgent).ToList();
        var ready = nodes.Count(node => cache.AgentPodOn(node.Name) is { IsReady: true }
            && cache.Statuses.Items.GetValueOrDefault(node.Key)?.Status?.Agent is { Ready: true });
        return
        [
            new Measurement<long>(ready, new KeyValuePair<string, object?>("ready", "true")),
            new Measurement<long>(nodes.Count - ready, new KeyValuePair<string, object?>("ready", "false")),
        ];
    }

    private static IEnumerable<Measurement<long>> CountMirrors(ClusterCache cache) => s_truths.Select(ready => new Measurement<long>(
        cache.Mirrors.Items.Values.Count(mirror => IsReady(mirror.Status?.Conditions ?? []) == ready), new KeyValuePair<string, object?>("ready", ready)));

    private static IEnumerable<Measurement<long>> CountOutages(ClusterCache cache) => cache.Mirrors.Items.Values
        .SelectMany(mirror => mirror.Status?.Outages ?? []).GroupBy(outage => outage.Host)
        .Select(outages => new Measurement<long>(
            outages.Sum(outage => outage.Nodes), new KeyValuePair<string, object?>("registry", outages.Key)));

    /// <summary>A healthy node in Inspect mode is not ready, and must raise no alert.</summary>
    private static string ReadinessOf(IReadOnlyList<Kubernetes.Models.Condition> conditions) =>
        conditions.Any(condition => condition is { Type: "Ready", Reason: "HostsNotWritten" }) ? "inspecting" : IsReady(conditions);

    private static string IsReady(IReadOnlyList<Kubernetes.Models.Condition> conditions) =>
        conditions.Any(condition => condition is { Type: "Ready", Status: "True" }) ? "true" : "false";

    private static KeyValuePair<string, object?> LabelOf(ControllerQueue queue) => new("controller", queue.Name);

    /// <summary>As the agents' metrics have it.</summary>
    private static string LabelOf(Verdict verdict) => verdict == Verdict.NeedsConfiguration ? "needs_configuration" : verdict.ToString().ToLowerInvariant();
}
