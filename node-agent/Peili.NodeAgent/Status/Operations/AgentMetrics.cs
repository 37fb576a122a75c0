using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Status.Metrics;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>
/// All metrics of the agent; docs/reference/metrics.md says what each is for. Counters stand where the work is done and are read when somebody asks. Label
/// sets are bounded: never an address, a node's name or a digest.
/// </summary>
internal sealed class AgentMetrics : IDisposable
{
    /// <summary>Per instrument; those above are added up in one. The bytes by registry and source are the most, 84.</summary>
    private const int MostSeries = 128;

    private readonly MeterProvider _provider;
    private readonly MetricScrapes _scrapes;

    public AgentMetrics(
        AgentOptions options,
        AgentMeters meters,
        TransferStatistics transfers,
        RequestCounters requests,
        RelayCounters relay,
        BlobSessions sessions,
        Admission admission,
        Readiness readiness,
        ImageStoreWatcher watcher,
        NodeChecker checker,
        KeptLayers layers,
        IEnumerable<IMetricsSource> features,
        ClusterOverlay overlay,
        GrantStatistics grants,
        IServiceProvider services,
        Refusals? refusals = null,
        CredentialsSource? credentials = null,
        HostsKeeper? hosts = null)
    {
        TransferMetrics.Add(meters.Agent, transfers, requests);
        RelayMetrics.Add(meters.Agent, relay, sessions, admission);
        NodeMetrics.Add(meters.Agent, readiness, watcher, checker, refusals, credentials, hosts);
        meters.Agent.CreateObservableGauge(
            "peili.agent.layers.kept", () => layers.Bytes, "By",
            "Size of the layers that are kept although containerd would discard them.");
        GrantMetrics.Add(meters.Agent, grants);
        foreach (var feature in features)
        {
            feature.AddInstruments(meters.Agent);
        }

        OverlayMetrics.Add(meters.Overlay, overlay);
        _provider = CreateProvider(options, meters);
        _scrapes = new MetricScrapes(_provider, services);
    }

    /// <summary>Answers a scrape.</summary>
    public Task ScrapeAsync(HttpContext http) => _scrapes.AnswerAsync(http);

    public void Dispose() => _provider.Dispose();

    private static MeterProvider CreateProvider(AgentOptions options, AgentMeters meters)
    {
        var builder = MetricScrapes.AddTo(Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => resource.AddService("peili-agent", serviceVersion: AgentVersion.Current, autoGenerateServiceInstanceId: false, serviceInstanceId: options.NodeName))
            .AddMeter(AgentMeters.AgentName, AgentMeters.OverlayName)
            .AddView(instrument => meters.Has(instrument) ? new MetricStreamConfiguration { CardinalityLimit = MostSeries } : MetricStreamConfiguration.Drop));
        if (options.OtlpEndpoint is { } endpoint)
        {
            builder.AddOtlpExporter(otlp =>
            {
                otlp.Protocol = OtlpExportProtocol.HttpProtobuf;
                otlp.Endpoint = endpoint;
            });
        }

        return builder.Build();
    }
}
