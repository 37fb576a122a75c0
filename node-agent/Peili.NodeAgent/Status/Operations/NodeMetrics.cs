using System.Diagnostics.Metrics;
using Peili.AgentApi.Security;
using Peili.Containerd;
using Peili.Flavors;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Peers.Security;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>How this agent and its node stand.</summary>
internal static class NodeMetrics
{
    public static void Add(Meter meter, Readiness readiness, ImageStoreWatcher watcher, NodeChecker checker, Refusals? refusals, CredentialsSource? credentials, HostsKeeper? hosts)
    {
        meter.CreateObservableGauge("peili.agent.build.info", () => Labels.Measure(1, ("version", AgentVersion.Current)), description: "The running version; always 1.");
        meter.CreateObservableGauge("peili.agent.ready", () => readiness.WhyNot is null ? 1 : 0, description: "1 if the agent serves containerd's images.");
        meter.CreateObservableGauge("peili.agent.containerd.connected", () => watcher.State.Connected ? 1 : 0, description: "1 if containerd responds to the agent.");
        meter.CreateObservableGauge("peili.agent.images", () => watcher.Current?.Images ?? 0, "{image}", "Image names in containerd's namespace.");
        meter.CreateObservableGauge("peili.agent.blobs", () => watcher.Current?.Digests.Count ?? 0, "{blob}", "Complete blobs in containerd's namespace.");
        meter.CreateObservableGauge(
            "peili.agent.verdict",
            () => Labels.Each<FlavorVerdict>("verdict", verdict => checker.Report?.Verdict == verdict ? 1 : 0),
            description: "1 for the current verdict on containerd. All are 0 before the first check.");
        meter.CreateObservableCounter(
            "peili.agent.peers.refused",
            () => Labels.Each<RefusalReason>("reason", reason => refusals?.Count(reason) ?? 0),
            "{peer}",
            "Rejected TLS handshakes, by the certificate's fault.");
        meter.CreateObservableCounter("peili.agent.hosts.written", () => hosts?.Written ?? 0, "{file}", "Writes of files in certs.d. A steady rise means that another program writes them too.");
        if (hosts is not null)
        {
            meter.CreateObservableGauge(
                "peili.agent.hosts.state", () => Labels.Each<HostsStep>("state", step => hosts.State.Step == step ? 1 : 0), description: "1 for the current state of the hosts files in certs.d.");
        }

        if (credentials is not null)
        {
            meter.CreateObservableGauge(
                "peili.agent.certificate.expiry.timestamp",
                () => new DateTimeOffset(credentials.Current.ValidUntil).ToUnixTimeSeconds(),
                "s",
                "Expiry of the agent's certificate, as Unix time.");
        }
    }
}
