namespace Peili.Prometheus.Tests.Alerts;

/// <summary>For each alert, the series of a cluster with and without its fault.</summary>
internal static class AlertFaults
{
    private const double Year = 365 * 24 * 3600;

    /// <summary>Each takes the timeline, and a function that tells whether the fault is present at a step.</summary>
    public static IReadOnlyDictionary<string, Action<Timeline, Func<int, bool>>> ByAlert { get; } =
        new Dictionary<string, Action<Timeline, Func<int, bool>>>(StringComparer.Ordinal)
        {
            ["PeiliAgentDown"] = Gauge("""up{job="peili-agent-metrics",node="a"}""", healthy: 1, faulty: 0),
            ["PeiliAgentNotReady"] = Gauge("""peili_agent_ready{node="a"}""", healthy: 1, faulty: 0),
            ["PeiliContainerdDisconnected"] = Gauge("""peili_agent_containerd_connected{node="a"}""", healthy: 1, faulty: 0),
            ["PeiliHostsNotWritten"] = Gauge("""peili_agent_hosts_state{node="a",state="failed"}""", healthy: 0, faulty: 1),
            ["PeiliAgentJobFailing"] = Gauge("""peili_agent_jobs_failing{node="a"}""", healthy: 0, faulty: 1),
            ["PeiliHostsRewritten"] = Counter("""peili_agent_hosts_written_total{node="a"}""", healthy: 0, faulty: 0.2),
            ["PeiliNodeNeedsConfiguration"] = Gauge(Nodes("needs_configuration", ready: "false"), healthy: null, faulty: 2),

            // An agent that has never started has given no verdict.
            ["PeiliNodesNotReady"] = Gauge(Nodes("unknown", ready: "false"), healthy: null, faulty: 1),
            ["PeiliUpstreamDown"] = Gauge("""peili_operator_upstream_down_nodes{registry="docker.io"}""", healthy: null, faulty: 3),
            ["PeiliWrongBytes"] = Counter("""peili_agent_digest_mismatches_total{node="a"}""", healthy: 0, faulty: 0.01),
            ["PeiliTransfersFail"] = Counter(Requests("hit"), 1, 1) + Counter(Requests("failure"), healthy: 0, faulty: 0.2),
            ["PeiliSlowLookups"] = Counter(Lookups("0.01"), healthy: 1, faulty: 0.5)
                + Counter(Lookups("0.1"), 1, 1) + Counter(Lookups("+Inf"), 1, 1),
            ["PeiliPeersRefused"] = Counter("""peili_agent_peers_refused_total{node="a",reason="invalid"}""", healthy: 0, faulty: 0.1),
            ["PeiliOverlaySplit"] = Gauge(Members("a"), 10, 10) + Gauge(Members("b"), healthy: 10, faulty: 4),
            ["PeiliUdpBlocked"] = Gauge("""peili_overlay_members_trouble{node="a",trouble="udp_blocked"}""", healthy: 0, faulty: 1),
            ["PeiliNameTaken"] = Gauge("""peili_overlay_name_taken{node="a"}""", healthy: 0, faulty: 1),
            ["PeiliDatagramsRefused"] = Counter(
                """peili_overlay_datagrams_dropped_total{node="a",reason="unknown_key"}""", healthy: 0, faulty: 1),
            ["PeiliAgentStalls"] = Counter("""peili_overlay_stalls_total{node="a"}""", healthy: 0, faulty: 0.02),
            ["PeiliCertificateExpires"] = Gauge(
                """peili_agent_certificate_expiry_timestamp_seconds{node="a"}""", healthy: Year, faulty: Year / 50),
            ["PeiliNothingSaved"] = Counter(Bytes("none"), 2e6, 2e6) + Counter(Bytes("peer"), healthy: 8e6, faulty: 0),
            ["PeiliLoadedImageLost"] = Gauge("peili_operator_lost_images", healthy: 0, faulty: 1),
            ["PeiliOperatorNoLeader"] = Gauge("peili_operator_leader", healthy: 1, faulty: null),
            ["PeiliOperatorReconcileFails"] = Counter(Reconciles("ok"), 1, 1) + Counter(Reconciles("error"), healthy: 0, faulty: 1),
            ["PeiliOperatorQueueStuck"] = Gauge("""peili_operator_queue_age_seconds{controller="node"}""", healthy: 0, faulty: 600),
            ["PeiliApiServerRefuses"] = Counter("""peili_operator_api_requests_total{code="503",method="GET"}""", healthy: 0, faulty: 1),
        };

    public static string Nodes(string verdict, string ready) =>
        $$"""peili_operator_nodes{flavor="kubeadm",ready="{{ready}}",verdict="{{verdict}}"}""";

    private static string Requests(string outcome) =>
        $$"""peili_agent_requests_total{node="a",from="containerd",kind="blob",outcome="{{outcome}}"}""";

    private static string Lookups(string bound) => $$"""peili_overlay_lookup_seconds_bucket{node="a",outcome="found",le="{{bound}}"}""";

    private static string Members(string node) => $$"""peili_overlay_members{node="{{node}}",state="alive"}""";

    private static string Bytes(string source) => $$"""peili_operator_image_bytes_total{registry="docker.io",source="{{source}}"}""";

    private static string Reconciles(string result) =>
        $$"""peili_operator_reconcile_seconds_count{controller="node",result="{{result}}"}""";

    private static Action<Timeline, Func<int, bool>> Gauge(string series, double? healthy, double? faulty) =>
        (timeline, isFaulty) => timeline.SetGauge(series, index => isFaulty(index) ? faulty : healthy);

    /// <summary>The values are gains in a second.</summary>
    private static Action<Timeline, Func<int, bool>> Counter(string series, double healthy, double faulty) =>
        (timeline, isFaulty) => timeline.SetCounter(series, index => isFaulty(index) ? faulty : healthy);
}
