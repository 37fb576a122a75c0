using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Renders the DaemonSet of one RegistryMirror on the nodes of one flavor.</summary>
internal static class AgentDaemonSet
{
    /// <summary>The liveness probe's own grace period.</summary>
    public const string ProbeGrace = "terminationGracePeriodSeconds";

    /// <summary>The agent's container in daemonset.yaml.</summary>
    public const string ContainerName = "agent";

    /// <summary>A Kubernetes name has 63 characters where it becomes a label.</summary>
    private const int LongestName = 63;

    /// <summary>Its name.</summary>
    public static string NameOf(string mirror, string flavor)
    {
        var name = $"peili-{mirror}-{flavor}";
        return name.Length <= LongestName ? name : $"{name[..(LongestName - 9)]}-{Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(name))).ToLowerInvariant()[..8]}";
    }

    /// <summary>The manifest.</summary>
    /// <param name="mirror">Whose agents they are.</param>
    /// <param name="flavor">The nodes' flavor.</param>
    /// <param name="unknown">The flavor whose paths count where this one has none.</param>
    /// <param name="image">The agents' image.</param>
    /// <param name="inNamespace">The operator's namespace.</param>
    /// <param name="configuration">What tells one configuration of mirrors from another; null for none.</param>
    /// <param name="bootstrap">The images for new nodes, as far as they were found.</param>
    /// <param name="hasPki">True if one of the nodes has its CAs in /etc/pki.</param>
    /// <param name="lacksResolvConf">True for nodes without /etc/resolv.conf.</param>
    public static JsonObject Render(
        RegistryMirror mirror, Flavor flavor, Flavor unknown, string image, string inNamespace, string? configuration,
        BootstrapStatus? bootstrap = null, bool hasPki = false, bool lacksResolvConf = false)
    {
        var spec = mirror.Spec;
        var name = mirror.Metadata.Name!;
        var paths = AgentPaths.Of(spec.Containerd, flavor, unknown);
        var variant = new FlavorVariant(flavor, lacksResolvConf).Name;
        (string, string)[] labels = [(Node.MirrorLabel, name), (Node.FlavorLabel, variant)];
        var rendered = Manifest.Read("daemonset.yaml").Named(inNamespace, NameOf(name, variant), labels);
        rendered["metadata"]!["annotations"] =
            new JsonObject { [DaemonSet.PeerPort] = spec.Ports.Peer.ToString(CultureInfo.InvariantCulture) };
        var set = rendered["spec"]!;
        set["selector"] = new JsonObject { ["matchLabels"] = Manifest.Labels(labels) };
        set["updateStrategy"]!["rollingUpdate"] = new JsonObject { ["maxUnavailable"] = IntOrString(spec.UpdateStrategy.MaxUnavailable) };
        var template = set["template"]!;
        template["metadata"]!["labels"] = Manifest.Labels(labels);
        if (configuration is not null)
        {
            template["metadata"]!["annotations"]![MirrorConfiguration.HashAnnotation] = configuration;
        }

        AgentPod.Fill(template.AsObject(), spec.Agent);
        template["spec"]!["nodeSelector"] =
            new JsonObject { ["kubernetes.io/os"] = "linux", [Node.MirrorLabel] = name, [Node.FlavorLabel] = variant };
        FillPod(template["spec"]!.AsObject(), spec, flavor, paths, image, inNamespace, configuration is null ? null : MirrorConfiguration.NameOf(name));
        SetPool(template["spec"]!["containers"]![0]!, name);
        foreach (var (index, folder) in NodeFolders.Of(flavor, unknown, hasPki, spec.Mode).Index())
        {
            MountReadOnly(template["spec"]!, $"node-{index}", folder, $"/host{folder}");
        }

        if (lacksResolvConf)
        {
            Unmount(template["spec"]!, "node-resolver");
        }

        // An empty folder on the snapshots' disk shows how full that is, and none of the containers' files.
        if (paths.Snapshots is { } snapshotter && spec.Mode == MirrorMode.Mirror)
        {
            MountReadOnly(template["spec"]!, "snapshot-disk", $"{snapshotter}/disk-gauge", $"{snapshotter}/snapshots");
        }

        if (spec.Bootstrap.Address.Length > 0)
        {
            template["metadata"]!["annotations"]![BootstrapDiscovery.RequestedImage] = image;
            ServeNewNodes(template["spec"]!["containers"]![0]!, spec, image, bootstrap);
        }

        return rendered;
    }

    /// <summary>Keeps the agents' state in their pods, so that they create no folder on their nodes.</summary>
    public static void KeepStateInPod(JsonObject rendered)
    {
        rendered["metadata"]!["annotations"]![DaemonSet.StateInPod] = "true";
        var volumes = rendered["spec"]!["template"]!["spec"]!["volumes"]!.AsArray();
        volumes.Remove(volumes.Single(volume => (string?)volume!["name"] == "state"));
        volumes.Add((JsonNode)new JsonObject { ["name"] = "state", ["emptyDir"] = new JsonObject { ["sizeLimit"] = "16Mi" } });
    }

    /// <summary>Takes out what servers before 1.21 refuse: there the pod's grace period counts for a hung agent, too.</summary>
    public static void LeaveOutProbeGrace(JsonObject rendered) =>
        rendered["spec"]!["template"]!["spec"]!["containers"]![0]!["livenessProbe"]!.AsObject().Remove(ProbeGrace);

    /// <summary>Uses a variable, because spec.agent.image may name an agent that rejects the option <c>--pool</c>.</summary>
    private static void SetPool(JsonNode container, string name) =>
        container["env"]!.AsArray().Add((JsonNode)new JsonObject { ["name"] = "PEILI_POOL", ["value"] = name });

    /// <summary>A new node cannot resolve a tag without the registry, so the pod gets the digest too.</summary>
    private static void ServeNewNodes(JsonNode container, RegistryMirrorSpec spec, string image, BootstrapStatus? found)
    {
        var resolved = BootstrapImages.Resolve(spec, image, found);
        if (BootstrapImages.Of(resolved.Spec, resolved.AgentImage) is not [var agent, ..] images)
        {
            return;
        }

        container["image"] = Oci.ImageReference.ParseOrNull(image)?.Digest is not null ? image : $"{image}@{agent.Digest}";
        foreach (var argument in AgentArguments.Of(spec.Bootstrap, images))
        {
            container["args"]!.AsArray().Add((JsonNode)argument);
        }

        var port = spec.Bootstrap.Port;
        container["ports"]!.AsArray().Add(
            (JsonNode)new JsonObject { ["name"] = "bootstrap", ["containerPort"] = port, ["hostPort"] = port, ["protocol"] = "TCP" });
    }

    private static void FillPod(JsonObject pod, RegistryMirrorSpec spec, Flavor flavor, AgentPaths paths, string image, string inNamespace, string? configuration)
    {
        pod["tolerations"] = JsonSerializer.SerializeToNode(spec, CrdJson.Default.RegistryMirrorSpec)!["tolerations"]!.DeepClone();
        var container = pod["containers"]![0]!.AsObject();
        var volumes = pod["volumes"]!.AsArray();
        var mounts = container["volumeMounts"]!.AsArray();
        AgentPod.SetImage(container, image);
        var arguments = AgentArguments.Of(spec, flavor, paths, inNamespace, configuration is not null);
        container["args"] = new JsonArray([.. arguments.Select(argument => JsonValue.Create(argument))]);
        container["ports"] = new JsonArray(
            new JsonObject { ["name"] = "peer", ["containerPort"] = spec.Ports.Peer, ["hostPort"] = spec.Ports.Peer, ["protocol"] = "TCP" },
            new JsonObject { ["name"] = "overlay", ["containerPort"] = spec.Ports.Peer, ["hostPort"] = spec.Ports.Peer, ["protocol"] = "UDP" });

        foreach (var probe in new[] { "startupProbe", "livenessProbe", "readinessProbe" })
        {
            container[probe]!["httpGet"]!["port"] = spec.Ports.Ops;
        }

        container["resources"] = PodResources.ToJson(PodResources.OfAgent(spec.Agent));
        foreach (var variable in JsonSerializer.SerializeToNode(spec, CrdJson.Default.RegistryMirrorSpec)!["agent"]!["env"]!.AsArray())
        {
            container["env"]!.AsArray().Add(variable!.DeepClone());
        }

        if (spec.Metrics.Mode == MetricsMode.Node)
        {
            container["ports"]!.AsArray().Add((JsonNode)new JsonObject { ["name"] = "metrics", ["containerPort"] = spec.Ports.Metrics, ["hostPort"] = spec.Ports.Metrics, ["protocol"] = "TCP" });
            volumes.Add((JsonNode)new JsonObject { ["name"] = "metrics", ["secret"] = new JsonObject { ["secretName"] = MetricsToken.SecretName, ["defaultMode"] = 0x100 } });
            mounts.Add((JsonNode)new JsonObject { ["name"] = "metrics", ["mountPath"] = "/etc/peili/metrics", ["readOnly"] = true });
        }

        // No mount propagation: containerd refuses it on hosts with private mounts, such as k3s in Docker, and the host has mounted
        // these folders before containerd starts.
        foreach (var ((path, isReadOnly), index) in paths.Folders.Select((folder, index) => (folder, index)))
        {
            volumes.Add((JsonNode)new JsonObject { ["name"] = $"host-{index}", ["hostPath"] = new JsonObject { ["path"] = path, ["type"] = "" } });
            mounts.Add((JsonNode)new JsonObject { ["name"] = $"host-{index}", ["mountPath"] = path, ["readOnly"] = isReadOnly });
        }

        if (configuration is null)
        {
            mounts.Remove(mounts.First(mount => (string?)mount!["name"] == "config"));
        }
        else
        {
            volumes.Add((JsonNode)new JsonObject { ["name"] = "config", ["secret"] = new JsonObject { ["secretName"] = configuration, ["defaultMode"] = 0x100 } });
        }
    }

    private static void MountReadOnly(JsonNode pod, string name, string hostPath, string mountPath)
    {
        var volume = new JsonObject { ["name"] = name, ["hostPath"] = new JsonObject { ["path"] = hostPath, ["type"] = "" } };
        var mount = new JsonObject { ["name"] = name, ["mountPath"] = mountPath, ["readOnly"] = true };
        pod["volumes"]!.AsArray().Add((JsonNode)volume);
        pod["containers"]![0]!["volumeMounts"]!.AsArray().Add((JsonNode)mount);
    }

    private static void Unmount(JsonNode pod, string name)
    {
        pod["volumes"]!.AsArray().RemoveAll(volume => (string?)volume!["name"] == name);
        pod["containers"]![0]!["volumeMounts"]!.AsArray().RemoveAll(mount => (string?)mount!["name"] == name);
    }

    private static JsonValue IntOrString(string value) => int.TryParse(value, CultureInfo.InvariantCulture, out var number) ? JsonValue.Create(number) : JsonValue.Create(value);
}
