using System.Text.Json.Nodes;

namespace Peili.Chart.Generator;

/// <summary>The values of the chart, in the order that users read them.</summary>
/// <param name="found">The defaults that stand in the manifests, by the path of their value.</param>
internal sealed class ChartValues(IReadOnlyDictionary<string, JsonNode?> found)
{
    private const string OwnLabels = "^(app\\.kubernetes\\.io/(name|component|part-of)|grafana_dashboard)$";
    private const string Duration = "^([0-9]+(ms|s|m))*$";
    private const string Registry = "^([a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[0-9]{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*)?$";
    private const string HelmsAnnotations = "^(helm\\.sh|meta\\.helm\\.sh)/";

    /// <summary>All of them.</summary>
    public IReadOnlyList<ChartValue> All() =>
    [
        Own("registryMirrors", "RegistryMirrors to create, as a map from name to spec, such as `default: {}`. docs/reference/api.md lists the fields.", Schemas.Mirrors, new JsonObject()),
        Of("replicas", "Number of replicas of the operator. One of them is the leader.", Schemas.Whole(0)),
        Own("imageRegistry",
            "Registry of the images peili-operator and peili-agent, such as `registry.example/team`. "
                + "Without it, import them into every node.",
            Schemas.Text(Registry), ""),
        Of("image.repository", "Image of the operator. Another value than the default overrides imageRegistry.",
            Schemas.Text("^[^:@\\s]+(:[0-9]+/[^:@\\s]+)?$")),
        Own("image.tag", "Tag of the image. Defaults to the appVersion of the chart.", Schemas.Text(), ""),
        Own("image.digest", "Digest of the image, such as sha256:.... Can be combined with the tag.", Schemas.Text("^(sha256:[0-9a-f]{64})?$"), ""),
        Own(
            "image.pullPolicy",
            "Pull policy of the image. Defaults to IfNotPresent, or to Never for a repository under placeholder.peili.invalid.",
            Schemas.OneOf("", "Always", "IfNotPresent", "Never"),
            ""),
        Of("agentImage.repository",
            "Image of the agents, for RegistryMirrors without spec.agent.image. Another value than the default overrides imageRegistry.",
            Schemas.Text("^[^:@\\s]+(:[0-9]+/[^:@\\s]+)?$")),
        Own("agentImage.tag", "Tag of the image. Defaults to the appVersion of the chart.", Schemas.Text(), ""),
        Own("agentImage.digest", "Digest of the image, such as sha256:.... Can be combined with the tag.", Schemas.Text("^(sha256:[0-9a-f]{64})?$"), ""),
        Own(
            "imagePullSecrets",
            "Secrets in the release's namespace for pulling the images of operator and agents, such as `[{name: login}]`.",
            Schemas.List,
            new JsonArray()),
        Own("logLevel", "Log level of the operator. Defaults to Information.", Schemas.OneOf("", "Debug", "Information", "Warning", "Error"), ""),
        Own("logFormat", "Log format of the operator. Defaults to logfmt.", Schemas.OneOf("", "logfmt", "json"), ""),
        Own("startupTaint",
            "Key of one more startup taint that your nodes register with. The operator tolerates and removes it. "
            + "First read the warning in docs/configure.md#startup-taint.",
            Schemas.Text("^(([-a-z0-9.]+/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"), ""),
        Own("writesPerSecond", "Maximum rate of the operator's writes to the API server. 0 selects the default of 20.",
            Schemas.Whole(0), 0),
        Own("leaderElection.leaseDuration", "Time until a standby replaces a silent leader. Defaults to 15s.", Schemas.Text(Duration), ""),
        Own("leaderElection.renewDeadline", "Time for which the leader retries a renewal. Defaults to 10s.", Schemas.Text(Duration), ""),
        Own("leaderElection.retryPeriod", "Time between attempts to acquire or renew the Lease. Defaults to 2s.",
            Schemas.Text(Duration), ""),
        Own("crds.install", "Whether the chart installs the definitions of RegistryMirror, ImageSet, LoadedImage and NodeMirrorStatus. They remain after `helm uninstall`, and if you set this to false later.", Schemas.Switch, true),
        Own("workloads.enabled",
            "Whether the operator may read pods, Deployments, StatefulSets, DaemonSets and CronJobs in all namespaces. "
            + "ImageSets with spec.workloads require it.",
            Schemas.Switch, false),
        Of("resources", "Resource requests and limits of the operator.", Schemas.Resources),
        Of("nodeSelector", "Node selector of the operator's pods.", Schemas.Map),
        Of("tolerations", "Tolerations of the operator's pods. Keep peili.dev/agent-not-ready, because only the operator removes this taint.", Schemas.Tolerations),
        Of("affinity", "Affinity of the operator's pods. The Jobs get its node affinity. Both always require amd64 or arm64.", Schemas.Map),
        Of("topologySpreadConstraints", "Topology spread constraints of the operator's pods.", Schemas.List),
        Of("priorityClassName", "PriorityClass of the operator's pods.", Schemas.Text()),
        Of("podLabels", "Additional labels of the operator's pods and the Jobs. The defaults opt out of service meshes.",
            Schemas.Marks(OwnLabels)),
        Of("podAnnotations", "Additional annotations of the same pods.", Schemas.Marks("^kubectl\\.kubernetes\\.io/default-container$")),
        Own("commonLabels", "Additional labels of all objects.", Schemas.Marks(OwnLabels), new JsonObject()),
        Own("commonAnnotations", "Additional annotations of all objects.", Schemas.Marks(HelmsAnnotations), new JsonObject()),
        Own("networkPolicy.enabled",
            "Whether to create a NetworkPolicy for the operator's pods and the Jobs. "
            + "It allows probes and metrics as ingress, and all egress.",
            Schemas.Switch, true),
        Own("podDisruptionBudget.enabled", "Whether to create a PodDisruptionBudget for the operator.", Schemas.Switch, true),
        Of("podDisruptionBudget.maxUnavailable", "Maximum number or percentage of the operator's pods that can be evicted at the same time.", new JsonObject { ["type"] = new JsonArray("integer", "string"), ["minimum"] = 0, ["pattern"] = "^[0-9]+%$" }),
        Own("metrics.serviceMonitor.enabled", "Whether to create ServiceMonitors for the operator and for the agents of RegistryMirrors with metrics.mode Node. Requires the Prometheus Operator.", Schemas.Switch, false),
        Of("metrics.serviceMonitor.interval", "Scrape interval.", Schemas.Text("^([0-9]+(ms|s|m|h))+$")),
        Own("metrics.serviceMonitor.labels", "Labels that your Prometheus uses to select ServiceMonitors.", Schemas.Marks(OwnLabels), new JsonObject()),
        Own("metrics.prometheusRules.enabled", "Whether to create a PrometheusRule with the alerts. docs/reference/alerts.md has a runbook for each. Requires the Prometheus Operator.", Schemas.Switch, false),
        Own("metrics.prometheusRules.labels", "Labels that your Prometheus uses to select PrometheusRules.", Schemas.Marks(OwnLabels), new JsonObject()),
        Own("metrics.dashboards.enabled", "Whether to create a ConfigMap with the two dashboards for Grafana's sidecar.", Schemas.Switch, false),
        Own("metrics.dashboards.labels", "Labels of that ConfigMap besides grafana_dashboard.", Schemas.Marks(OwnLabels), new JsonObject()),
        Own("uninstall.hook", "Whether the chart has the Job that deletes every RegistryMirror before `helm uninstall` removes the rest. Set it to false for Argo CD, which would run that Job too.", Schemas.Switch, true),
        Own("uninstall.timeout", "Timeout for restoring the nodes during `helm uninstall`, such as 10m. The --timeout of helm must be longer.", Schemas.Text("^([0-9]+(s|m|h))+$"), "10m"),
    ];

    private static ChartValue Own(string path, string description, JsonObject schema, JsonNode standard) => new(path, description, schema, standard);

    private ChartValue Of(string path, string description, JsonObject schema) => found.TryGetValue(path, out var value)
        ? new ChartValue(path, description, schema, value)
        : throw new InvalidDataException($"no manifest has {path} any more: take the value out of the chart, or its edit has to look elsewhere");
}
