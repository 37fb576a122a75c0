using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary>The pods of agents, as they are asked for.</summary>
public sealed class AgentDaemonSetTests
{
    private static readonly FlavorCatalog s_flavors = FlavorCatalog.BuiltIn;

    public static TheoryData<string> Supported { get; } = [.. s_flavors.Flavors.Where(flavor => flavor.Verdict != FlavorVerdict.Unsupported).Select(flavor => flavor.Name)];

    [Theory]
    [MemberData(nameof(Supported))]
    public void An_agent_may_nothing_that_it_does_not_need(string flavor)
    {
        var set = Render(flavor);
        set["spec"]!["updateStrategy"]!.ToJsonString().ShouldBe("""{"type":"RollingUpdate","rollingUpdate":{"maxUnavailable":"10%"}}""", "host ports allow no surge");
        var pod = Pod(set);
        pod["terminationGracePeriodSeconds"]!.GetValue<int>().ShouldBe(75);
        pod["automountServiceAccountToken"]!.GetValue<bool>().ShouldBeFalse();
        pod["hostNetwork"]!.GetValue<bool>().ShouldBeTrue();
        var security = Container(pod)["securityContext"]!;
        security["readOnlyRootFilesystem"]!.GetValue<bool>().ShouldBeTrue();
        security["allowPrivilegeEscalation"]!.GetValue<bool>().ShouldBeFalse();
        security["capabilities"]!["drop"]!.AsArray().ShouldHaveSingleItem()!.GetValue<string>().ShouldBe("ALL");
        security["privileged"].ShouldBeNull();
        Container(pod)["resources"]!["limits"]!.AsObject().Select(limit => limit.Key).ShouldBe(["memory"]);
    }

    [Theory]
    [MemberData(nameof(Supported))]
    public void A_hung_agent_is_killed_within_fifteen_seconds(string flavor)
    {
        var set = Render(flavor);
        var probe = Container(Pod(set))["livenessProbe"]!;
        int Seconds(string field) => probe[field]!.GetValue<int>();

        // It may hang right after an answer, and hears no SIGTERM.
        var longest = (Seconds("periodSeconds") * Seconds("failureThreshold")) + Seconds("timeoutSeconds") + Seconds("terminationGracePeriodSeconds");
        longest.ShouldBeLessThanOrEqualTo(15);

        // A server before 1.21 is asked for the same without that field.
        AgentDaemonSet.LeaveOutProbeGrace(set);
        probe["terminationGracePeriodSeconds"].ShouldBeNull();
        probe["periodSeconds"].ShouldNotBeNull();
    }

    [Theory]
    [MemberData(nameof(Supported))]
    public void What_the_agent_is_told_of_is_mounted_and_only_what_it_writes_is_writable(string flavor)
    {
        var paths = s_flavors.Get(flavor).Paths;
        var pod = Pod(Render(flavor, new RegistryMirrorSpec { Containerd = new ContainerdSpec { ConfigPath = paths.Config ?? "" } }));
        var mounts = Container(pod)["volumeMounts"]!.AsArray().ToDictionary(mount => mount!["mountPath"]!.GetValue<string>(), mount => mount!["readOnly"]?.GetValue<bool>() ?? false);
        var volumes = pod["volumes"]!.AsArray().Select(volume => volume!["name"]!.GetValue<string>()).ToArray();
        volumes.Distinct().Count().ShouldBe(volumes.Length);
        Container(pod)["volumeMounts"]!.AsArray().Select(mount => mount!["name"]!.GetValue<string>()).ShouldBeSubsetOf(volumes);
        foreach (var (option, isWritten) in new[] { ("--containerd-socket=", true), ("--hosts-dir=", true), ("--containerd-config=", false) }[..(paths.Config is null ? 2 : 3)])
        {
            var path = Arguments(pod).Single(argument => argument.StartsWith(option, StringComparison.Ordinal))[option.Length..];
            var above = mounts.Where(mount => $"{path}/".StartsWith(mount.Key + "/", StringComparison.Ordinal)).ToArray();
            above.ShouldNotBeEmpty($"{option}{path} is not mounted");
            (!isWritten || above.Any(mount => !mount.Value)).ShouldBeTrue($"{path} is not writable");
        }

        Container(pod)["volumeMounts"]!.AsArray().ShouldAllBe(mount => mount!["mountPropagation"] == null);
        mounts["/var/lib/peili"].ShouldBeFalse();
        mounts["/etc/peili/tls"].ShouldBeTrue();
        mounts["/host/etc/ssl/certs"].ShouldBeTrue();
        mounts["/host/etc/hosts"].ShouldBeTrue();
        mounts["/host/etc/resolv.conf"].ShouldBeTrue();
        mounts.Keys.ShouldNotContain("/");
        (paths.Units is null or "/etc/systemd/system").ShouldBeTrue("the agent reads only that one in /host/etc");
        (paths.MoreHosts is null or "/etc/docker/certs.d").ShouldBeTrue("the agent reads only that one in /host/etc");
    }

    [Fact]
    public void An_agent_image_from_the_spec_mounts_no_folder_that_a_node_may_lack()
    {
        var pod = Pod(Render("kubeadm", new RegistryMirrorSpec { Agent = new AgentSpec { Image = "reg.test/agent:latest" } }));

        var mounts = Container(pod)["volumeMounts"]!.AsArray().Select(mount => (string)mount!["mountPath"]!);
        mounts.ShouldNotContain(path => path == "/etc/docker/certs.d" || path == "/etc/systemd/system");
    }

    [Theory]
    [InlineData(
        "", new[] { "/var/lib/containerd/io.containerd.content.v1.content", "/mnt/aks/containers/io.containerd.content.v1.content" })]
    [InlineData("/data/content", new[] { "/data/content" })]
    public void AKS_agent_can_read_the_content_store_on_either_disk(string contentPath, string[] expected)
    {
        var pod = Pod(Render("aks", new RegistryMirrorSpec { Containerd = new ContainerdSpec { ContentPath = contentPath } }));

        Container(pod)["volumeMounts"]!.AsArray().Where(mount => (bool?)mount!["readOnly"] == true)
            .Select(mount => (string)mount!["mountPath"]!)
            .Where(path => path.EndsWith("content", StringComparison.Ordinal))
            .ShouldBe(expected);
    }

    /// <summary>A configuration file that nobody named is the one that containerd was started with, which the agent sees on the node.</summary>
    [Fact]
    public void The_agent_finds_out_which_configuration_file_containerd_reads()
    {
        var pod = Pod(Render("kubeadm"));

        Arguments(pod).ShouldNotContain(argument => argument.StartsWith("--containerd-config", StringComparison.Ordinal));
        pod["hostPID"]!.GetValue<bool>().ShouldBeTrue();
    }

    [Theory]
    [InlineData(null, ResolveTags.WhenUpstreamDown, "--public-image=quay.io")]
    [InlineData(null, ResolveTags.Always, "")]
    [InlineData(PrivateImages.Serve, ResolveTags.WhenUpstreamDown, "--private-images=Serve")]
    [InlineData(PrivateImages.Verified, ResolveTags.WhenUpstreamDown, "--private-images=Verified --public-image=quay.io")]
    public void Private_images_are_passed_if_set_and_public_ones_if_effective(PrivateImages? value, ResolveTags tags, string expected)
    {
        var spec = new RegistryMirrorSpec { PrivateImages = value, ResolveTags = tags, PublicImages = ["quay.io"] };

        var arguments = Arguments(Pod(Render("kubeadm", spec))).Where(one => one.Split('=')[0] is "--private-images" or "--public-image");

        string.Join(' ', arguments).ShouldBe(expected);
    }

    [Fact]
    public void Agent_gets_the_name_of_its_pool_as_a_variable()
    {
        var variables = Container(Pod(Render("kubeadm")))["env"]!.AsArray();

        ((string?)variables.Single(variable => (string?)variable!["name"] == "PEILI_POOL")!["value"]).ShouldBe("default");
    }

    [Fact]
    public void Upload_limits_become_arguments_only_if_they_are_set()
    {
        var spec = new RegistryMirrorSpec { Uploads = new UploadsSpec { Rate = "1G", Concurrent = 8 } };

        Find(spec).ShouldBe(["--upload-rate=1G", "--uploads=8"]);
        Find(new RegistryMirrorSpec()).ShouldBeEmpty();

        static string[] Find(RegistryMirrorSpec spec) =>
            [.. Arguments(Pod(Render("kubeadm", spec))).Where(argument => argument.StartsWith("--upload", StringComparison.Ordinal))];
    }

    [Fact]
    public void Agents_are_nobodys_dependents_so_that_none_goes_before_its_node_is_given_back() =>
        Render("kubeadm")["metadata"]!["ownerReferences"].ShouldBeNull("deleted in the foreground, a RegistryMirror takes its dependents first");

    [Fact]
    public void The_spec_overrules_the_flavor()
    {
        var pod = Pod(Render("kubeadm", new RegistryMirrorSpec
        {
            Containerd = new ContainerdSpec { SocketPath = "/srv/run/containerd.sock", HostsPath = "/srv/certs.d", ConfigPath = "/srv/conf/config.toml", ContentPath = "/srv/content" },
            Registries = ["docker.io"],
            PrivateImages = PrivateImages.Refuse,
            PublicImages = ["docker.io/library"],
            UpstreamFallback = false,
            ExistingHosts = ExistingHosts.Replace,
            Ports = new PortsSpec { Registry = 1, Peer = 2, Ops = 3 },
        }));
        var arguments = Arguments(pod);
        arguments.ShouldBeSubsetOf(arguments.Distinct());
        foreach (var expected in new[]
        {
            "--containerd-socket=/srv/run/containerd.sock", "--hosts-dir=/srv/certs.d", "--containerd-config=/srv/conf/config.toml", "--registry=docker.io", "--no-upstream", "--replace-existing",
            "--registry-address=127.0.0.1:1", "--peer-address=[::]:2", "--ops-address=127.0.0.1:3", "--flavor=kubeadm", "--private-images=Refuse", "--public-image=docker.io/library",
        })
        {
            arguments.ShouldContain(expected);
        }

        foreach (var probe in new[] { "startupProbe", "livenessProbe", "readinessProbe" })
        {
            Container(pod)[probe]!["httpGet"]!["port"]!.GetValue<int>().ShouldBe(3);
        }

        Container(pod)["volumeMounts"]!.AsArray().Select(mount => mount!["mountPath"]!.GetValue<string>()).ShouldContain("/srv/run");
    }

    /// <summary>An older agent rejects flags that it does not know.</summary>
    [Fact]
    public void Options_for_upstream_registries_become_flags_only_if_they_are_set()
    {
        var upstream = new UpstreamSpec { SilenceTimeout = "5s", NodeCredentials = ["ecr.test"], ReportPulls = ["harbor.test/team"] };
        var usual = Arguments(Pod(Render("kubeadm")));

        var set = Arguments(Pod(Render("kubeadm", new RegistryMirrorSpec { PrivateImages = PrivateImages.Verified, Upstream = upstream })));

        set.Except(usual).ShouldBe(
            ["--private-images=Verified", "--silence-timeout=5s", "--node-credentials=ecr.test", "--report-pulls=harbor.test/team"],
            ignoreOrder: true);
    }

    [Fact]
    public void Priority_pull_secrets_labels_and_annotations_are_the_users_and_what_is_the_operators_stays()
    {
        var usual = Render("kubeadm");
        Pod(usual)["priorityClassName"]!.GetValue<string>().ShouldBe("system-node-critical");
        Pod(usual)["imagePullSecrets"].ShouldBeNull();

        var set = Render("kubeadm", new RegistryMirrorSpec
        {
            Agent = new AgentSpec
            {
                PriorityClassName = "ours",
                ImagePullSecrets = [new LocalObjectReference { Name = "login" }],
                Labels = new Dictionary<string, string> { ["team"] = "edge", ["app.kubernetes.io/name"] = "theirs" },
                Annotations = new Dictionary<string, string> { ["sidecar.istio.io/inject"] = "false" },
            },
        });
        Pod(set)["priorityClassName"]!.GetValue<string>().ShouldBe("ours");
        Pod(set)["imagePullSecrets"]!.ToJsonString().ShouldBe("""[{"name":"login"}]""");
        var metadata = set["spec"]!["template"]!["metadata"]!;
        metadata["labels"]!["team"]!.GetValue<string>().ShouldBe("edge");
        metadata["annotations"]!["sidecar.istio.io/inject"]!.GetValue<string>().ShouldBe("false");
        metadata["annotations"]!["kubectl.kubernetes.io/default-container"]!.GetValue<string>().ShouldBe("agent");
        set["spec"]!["selector"]!["matchLabels"]!.AsObject().ShouldAllBe(label => label.Value!.ToString() == metadata["labels"]![label.Key]!.ToString());
    }

    [Theory]
    [InlineData("cleanup")]
    [InlineData("remediate")]
    public void Pods_that_run_a_command_on_a_node_have_what_a_policy_wants_of_the_agents(string command)
    {
        var pod = HostPod.Render(
            command,
            "peili-system",
            "default",
            "a",
            new AgentSpec
            {
                Labels = new Dictionary<string, string> { ["team"] = "edge", ["app.kubernetes.io/name"] = "theirs", ["peili.dev/flavor"] = "theirs" },
                Annotations = new Dictionary<string, string> { ["sidecar.istio.io/inject"] = "false" },
            },
            "image");
        var labels = pod["metadata"]!["labels"]!.AsObject();
        labels["team"]!.GetValue<string>().ShouldBe("edge");
        labels["app.kubernetes.io/name"]!.GetValue<string>().ShouldBe($"peili-{command}");
        labels.ContainsKey("peili.dev/flavor").ShouldBeFalse("it would be taken for an agent");
        pod["metadata"]!["annotations"]!["sidecar.istio.io/inject"]!.GetValue<string>().ShouldBe("false");
    }

    [Fact]
    public void Metrics_are_served_beyond_loopback_only_where_the_spec_says_so()
    {
        var loopback = Pod(Render("kubeadm"));
        var node = Pod(Render("kubeadm", new RegistryMirrorSpec { Metrics = new MetricsSpec { Mode = MetricsMode.Node }, Ports = new PortsSpec { Metrics = 30001 } }));

        Arguments(loopback).ShouldAllBe(argument => !argument.StartsWith("--metrics", StringComparison.Ordinal));
        $"{loopback}".ShouldNotContain("peili-metrics");
        Container(loopback)["ports"]!.AsArray().Count.ShouldBe(2);

        Arguments(node).ShouldContain("--metrics-address=[::]:30001");
        Arguments(node).ShouldContain("--metrics-token-file=/etc/peili/metrics/token");
        var port = Container(node)["ports"]!.AsArray().Single(port => (string?)port!["name"] == "metrics")!;
        port["containerPort"]!.GetValue<int>().ShouldBe(30001);
        port["hostPort"]!.GetValue<int>().ShouldBe(30001);
        var mount = Container(node)["volumeMounts"]!.AsArray().Single(mount => (string?)mount!["mountPath"] == "/etc/peili/metrics")!;
        mount["readOnly"]!.GetValue<bool>().ShouldBeTrue();
        mount["subPath"].ShouldBeNull("only a whole folder follows a rotation");
        node["volumes"]!.AsArray().Single(volume => (string?)volume!["name"] == (string?)mount["name"])!["secret"]!["secretName"]!.GetValue<string>().ShouldBe("peili-metrics");
    }

    [Fact]
    public void A_long_name_is_shortened_and_still_tells_flavors_apart()
    {
        var names = s_flavors.Flavors.Select(flavor => AgentDaemonSet.NameOf(new string('m', 40), flavor.Name)).Append(AgentDaemonSet.NameOf(new string('m', 60), "k3s")).ToArray();
        names.ShouldAllBe(name => name.Length <= 63);
        names.Distinct().Count().ShouldBe(names.Length);
    }

    [Fact]
    public void Another_configuration_of_mirrors_is_another_revision()
    {
        var one = Render("kubeadm", configuration: "1");
        JsonNode.DeepEquals(one["spec"]!["template"], Render("kubeadm", configuration: "2")["spec"]!["template"]).ShouldBeFalse();
        Arguments(Pod(one)).ShouldContain("--config=/etc/peili/config/agent.yaml");
        Pod(one)["volumes"]!.AsArray().Single(volume => (string?)volume!["name"] == "config")!["secret"]!["secretName"]!.GetValue<string>().ShouldBe("peili-mirror-default");
    }

    [Theory]
    [InlineData("{}", "cpu=100m memory=64Mi", "memory=256Mi")]
    [InlineData("""{"requests": {"memory": "512Mi"}}""", "cpu=100m memory=512Mi", "memory=512Mi")]
    [InlineData("""{"limits": {"memory": "60Mi"}}""", "cpu=100m memory=60Mi", "memory=60Mi")]
    [InlineData("""{"limits": {"cpu": "10m"}}""", "cpu=10m memory=64Mi", "cpu=10m memory=256Mi")]
    [InlineData("""{"limits": {"cpu": 1}, "requests": {"memory": "0.1Gi"}}""", "cpu=100m memory=0.1Gi", "cpu=1 memory=256Mi")]
    public void Default_resources_yield_to_those_of_the_spec(string resources, string requests, string limits)
    {
        var agent =
            new AgentSpec { Resources = System.Text.Json.JsonSerializer.Deserialize(resources, CrdJson.Default.ResourceRequirements)! };
        var rendered = Container(Pod(Render("kubeadm", new RegistryMirrorSpec { Agent = agent })))["resources"]!;

        (Text("requests"), Text("limits")).ShouldBe((requests, limits));

        string Text(string name) => string.Join(' ', rendered[name]!.AsObject().Select(entry => $"{entry.Key}={entry.Value}").Order());
    }

    [Fact]
    public void On_Talos_the_hosts_directory_is_a_writable_mount_of_its_own_and_the_configuration_is_not_writable()
    {
        var writable = Container(Pod(Render("talos")))["volumeMounts"]!.AsArray()
            .Where(mount => (bool?)mount!["readOnly"] != true).Select(mount => (string)mount!["mountPath"]!);

        writable.Where(path => path.StartsWith("/etc/", StringComparison.Ordinal)).ShouldBe(["/etc/cri/conf.d/hosts"]);
    }

    [Theory]
    [MemberData(nameof(Supported))]
    public void No_mount_holds_the_keys_of_a_control_plane_or_the_files_of_containers(string flavor)
    {
        var root = s_flavors.Get(flavor).Paths.Root ?? s_flavors.Unknown.Paths.Root;
        string[] secrets =
        [
            "/etc/kubernetes/pki/ca.key", "/etc/rancher/k3s/k3s.yaml", "/etc/ssl/etcd/ssl/ca-key.pem", "/etc/pki/tls/private/key.pem",
            "/var/lib/rancher/k3s/server/token", $"{root}/io.containerd.snapshotter.v1.overlayfs/snapshots/1",
        ];
        var mirror = new RegistryMirror { Metadata = new() { Name = "default" }, Spec = new RegistryMirrorSpec() };

        var set = AgentDaemonSet.Render(mirror, s_flavors.Get(flavor), s_flavors.Unknown, "image", "peili-system", null, hasPki: true);

        var mounted = Pod(set)["volumes"]!.AsArray().Select(volume => (string?)volume!["hostPath"]?["path"]).OfType<string>().ToList();
        mounted.ShouldContain("/etc/pki/ca-trust");
        secrets.Where(secret => mounted.Exists(path => secret.StartsWith($"{path}/", StringComparison.Ordinal))).ShouldBeEmpty();
    }

    private static JsonObject Render(string flavor, RegistryMirrorSpec? spec = null, string? configuration = null) => AgentDaemonSet.Render(
        new RegistryMirror { Metadata = new ObjectMeta { Name = "default", Uid = "u" }, Spec = spec ?? new RegistryMirrorSpec() },
        s_flavors.Get(flavor),
        s_flavors.Unknown,
        "image",
        "peili-system",
        configuration);

    private static JsonNode Pod(JsonObject set) => set["spec"]!["template"]!["spec"]!;

    private static JsonNode Container(JsonNode pod) => pod["containers"]!.AsArray().ShouldHaveSingleItem()!;

    private static string[] Arguments(JsonNode pod) => [.. Container(pod)["args"]!.AsArray().Select(argument => argument!.GetValue<string>())];
}
