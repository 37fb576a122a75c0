using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>From the last release to this one and back, on real nodes that pull all the time.</summary>
public sealed class UpgradeTests(EmptyRealCluster shared, ITestOutputHelper output) : IClassFixture<EmptyRealCluster>
{
    private const string Mine = "[host.\"http://mine.test:5000\"]\n  capabilities = [\"pull\", \"resolve\"]\n";
    private static readonly Helm s_helm = Helm.Three;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task By_manifests_no_pull_fails_everything_is_read_and_nodes_end_as_they_were_before_the_first_release()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoImages is not null, PreviousRelease.WhyNoImages ?? "");
        var cluster = await shared.GetAsync(nodes: 3);
        await ImportAsync(cluster);
        foreach (var node in cluster.Nodes)
        {
            WriteHosts(node, "upstream.test:5000", $"# of {node.Name}\r\nserver = \"http://upstream.test:5000\"\r\n");
            WriteHosts(node, "other.test", Mine);
        }

        var before = cluster.ReadHosts();
        await cluster.InstallAsync(PreviousRelease.Manifests);
        await CreateSecretAsync(cluster, "headers", ("X-Team", "mirrors"));
        await CreateSecretAsync(cluster, "login", ("username", "jane"), ("password", "one"));
        using var authority = new CertificateAuthority();
        await CreateSecretAsync(cluster, "authority", ("ca.crt", authority.Pem));
        await cluster.KubectlAsync("label", "node", cluster.Nodes[0].Name, cluster.Nodes[1].Name, "pool=full", "--overwrite");
        await cluster.KubectlAsync("label", "node", cluster.Nodes[2].Name, "pool=pinned", "--overwrite");
        await cluster.ApplyMirrorAsync("full", ManyFields());
        await PinAsync(cluster, PreviousRelease.AgentImage);
        await AgentsAreAsync(cluster, PreviousRelease.Version, PreviousRelease.Version);

        if (TestScope.IsAll)
        {
            // A new agent under the old operator.
            await PinAsync(cluster, NewAgentImage);
            await AgentsAreAsync(cluster, PreviousRelease.Version, ThisVersion);
            await PinAsync(cluster, PreviousRelease.AgentImage);
            await AgentsAreAsync(cluster, PreviousRelease.Version, PreviousRelease.Version);
        }

        var recipe = ImageRecipe.OneLayer(seed: 100, 2_000_000);
        var old = await cluster.Machines.PublishAsync(recipe, "team/old", "v1", Cancellation);
        await cluster.PullAsync(0, old.ByTag);
        WriteHosts(cluster.Nodes[1], "other.test", ReadHosts(cluster.Nodes[1], "other.test") + "# edited since\n");
        var statuses = await UidsAsync(cluster);
        var first = await AuthorityAsync(cluster);
        await cluster.KubectlAsync("annotate", "secret", "-n", "peili-system", "peili-ca", "peili.dev/rotate=upgrade");
        await RealCluster.IsTrueAsync(async () => await cluster.DecodedAsync("secret", "peili-ca", "step") != "None", "the rotation has begun");

        await using var pulling = new ContinuousPulls(cluster, "upgrade");
        await cluster.InstallAsync();
        await AgentsAreAsync(cluster, ThisVersion, PreviousRelease.Version);
        await RealCluster.IsTrueAsync(async () => await AuthorityAsync(cluster) is var now && now != first && now.Split("BEGIN").Length == 2, "the rotation is finished by the new operator");
        (await UidsAsync(cluster)).ShouldBe(statuses, "the rows are the same ones");
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "registrymirror/full", "registrymirror/pinned", "--timeout=300s");

        // A rollback, and the upgrade again.
        await cluster.InstallAsync(PreviousRelease.Manifests);
        await AgentsAreAsync(cluster, PreviousRelease.Version, PreviousRelease.Version);
        await cluster.InstallAsync();

        await PinAsync(cluster, "");
        await AgentsAreAsync(cluster, ThisVersion, ThisVersion);
        output.WriteLine($"{await pulling.StopAsync()} pulls, none failed");

        await cluster.WaitAnnouncedAsync(1, old, operationsPort: 30952);
        await cluster.Machines.Upstream.StopAsync();
        await cluster.PullAsync(1, old.ByTag);
        await cluster.Machines.Upstream.StartAsync(Cancellation);

        await cluster.KubectlAsync("delete", "registrymirrors", "--all", "--timeout=300s");
        var edited = Path.Combine(cluster.Nodes[1].Directory, "etc/containerd/certs.d/other.test/hosts.toml");
        cluster.ReadHosts().Where(file => !file.StartsWith(edited, StringComparison.Ordinal)).ShouldBe(before.Where(file => !file.StartsWith(edited, StringComparison.Ordinal)));
        File.ReadAllText(edited).ShouldBe(Mine + "# edited since\n");
    }

    [Fact]
    public async Task By_helm_upgrade_and_rollback_no_pull_fails_and_uninstall_of_the_old_release_gives_every_node_back()
    {
        Assert.SkipWhen(s_helm.WhyNot is not null, s_helm.WhyNot ?? "");
        Assert.SkipWhen(PreviousRelease.WhyNoImages is not null, PreviousRelease.WhyNoImages ?? "");
        var cluster = await shared.GetAsync();
        await ImportAsync(cluster);
        var before = cluster.ReadHosts();
        string[] values = ["--set-json", """registryMirrors={"default":{}}"""];
        await cluster.HelmAsync(s_helm, ["install", "peili", PreviousRelease.Chart, "--create-namespace", .. values]);
        await VersionsAreAsync(cluster, PreviousRelease.Version);

        await using var pulling = new ContinuousPulls(cluster, "helm");
        await cluster.HelmAsync(s_helm, ["upgrade", "peili", Checkout.PathOf("config", "chart"), "--wait", "--timeout", "10m", .. values]);
        await VersionsAreAsync(cluster, ThisVersion);

        await cluster.HelmAsync(s_helm, ["rollback", "peili", "1", "--wait", "--timeout", "10m"]);
        await VersionsAreAsync(cluster, PreviousRelease.Version);
        output.WriteLine($"{await pulling.StopAsync()} pulls, none failed");

        await cluster.HelmAsync(s_helm, ["uninstall", "peili", "--timeout", "12m"]);
        cluster.ReadHosts().ShouldBe(before);
    }

    /// <summary>The old agents get the token's digest from the new operator, and their successors find it in the stored list.</summary>
    [Fact]
    public async Task Image_that_the_last_release_has_loaded_is_saved_after_the_upgrade()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoImages is not null, PreviousRelease.WhyNoImages ?? "");
        const string Name = "local.peili.invalid/upgraded:dev";
        var cluster = await shared.GetAsync();
        await ImportAsync(cluster);
        await cluster.InstallAsync(PreviousRelease.Manifests);
        await cluster.ApplyMirrorAsync("default", []);
        await VersionsAreAsync(cluster, PreviousRelease.Version);
        var archive = Path.Combine(cluster.Machines.Directory, "upgraded.tar");
        var image = await cluster.Machines.BuildAsync(ImageRecipe.OneLayer(seed: 101, 1000), Cancellation);
        await image.WriteOciArchiveAsync(archive, Name, Cancellation);
        string[] load = [$"KUBECONFIG={cluster.Kubernetes.KubeConfig}", PreviousRelease.Plugin, "load", archive];
        (await Command.RunAsync("env", load, "", Cancellation)).OutputOrThrow("load");

        await cluster.InstallAsync();
        await VersionsAreAsync(cluster, ThisVersion);

        await RealCluster.IsTrueAsync(() => ServesAsync(cluster, image.Root), "the new agents have verified their copies");
        (await cluster.PluginAsync("save", "--file", archive)).OutputOrThrow("save");
        await cluster.KubectlAsync("delete", "loadedimages", "--all");
        await cluster.KubectlAsync("delete", "registrymirrors", "--all", "--timeout=300s");
    }

    private static string ThisVersion { get; } = Common.OperatorVersion.Current.Split('+')[0];

    private static string NewAgentImage => $"placeholder.peili.invalid/peili-agent:{ThisVersion}";

    /// <summary>Many fields, but not the agents' image, by which the other RegistryMirror is pinned.</summary>
    private static JsonObject ManyFields() => JsonNode.Parse(
        """
        {
          "registries": ["upstream.test:5000", "other.test"],
          "filters": ["^upstream\\.test:5000/secret/"],
          "resolveTags": "WhenUpstreamDown",
          "additionalMirrors": [
            {"url": "http://upstream.test:5000", "registries": ["upstream.test:5000"], "headersSecretRef": {"name": "headers"}},
            {"url": "https://absent.test:5443", "registries": ["other.test"], "caSecretRef": {"name": "authority"}, "credentialsSecretRef": {"name": "login"}}
          ],
          "upstreamFallback": true,
          "existingHosts": "Replace",
          "nodeSelector": {"pool": "full"},
          "tolerations": [{"key": "dedicated", "operator": "Equal", "value": "x", "effect": "NoExecute", "tolerationSeconds": 60}, {"operator": "Exists"}],
          "agent": {
            "resources": {"limits": {"memory": "300Mi"}, "requests": {"cpu": "10m", "memory": "64Mi"}},
            "logLevel": "Debug",
            "env": [{"name": "A", "value": "b"}, {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}]
          },
          "ports": {"registry": 30950, "peer": 29951, "ops": 30952, "metrics": 30953},
          "containerd": {
            "socketPath": "/run/containerd/containerd.sock",
            "contentPath": "/var/lib/containerd/io.containerd.content.v1.content",
            "hostsPath": "/etc/containerd/certs.d",
            "configPath": "/etc/containerd/config.toml",
            "remediation": "Off"
          },
          "relay": {"mode": "On", "wait": "3s", "minRate": "128Ki"},
          "uploads": {"rate": "1G", "concurrent": 8},
          "metrics": {"mode": "Node"},
          "updateStrategy": {"maxUnavailable": 1},
          "podSecurity": "Apply",
          "startupTaint": "Remove"
        }
        """)!.AsObject();

    /// <summary>Returns true if the only loaded image has copies, and each of their nodes serves a blob for its token.</summary>
    private static async Task<bool> ServesAsync(RealCluster cluster, BlobDescriptor blob)
    {
        var status = JsonNode.Parse(await cluster.KubectlAsync("get", "loadedimages", "-o", "jsonpath={.items[0].status}"))!;
        var holders = status["nodes"]?.AsArray().Select(name => (string)name!).ToList() ?? [];
        foreach (var node in cluster.Nodes.Where(node => holders.Contains(node.Name)))
        {
            using var http = node.Machine.CreateHttpClient();
            http.DefaultRequestHeaders.Authorization = new("Bearer", (string?)status["downloadToken"]);
            using var response = await http.GetAsync(new Uri($"http://127.0.0.1:29952/loaded/blobs/{blob.Digest}"), Cancellation);
            if (!response.IsSuccessStatusCode)
            {
                return false;
            }
        }

        return holders.Count > 0;
    }

    private static async Task ImportAsync(RealCluster cluster)
    {
        foreach (var archive in PreviousRelease.Archives)
        {
            await cluster.Kubernetes.ImportAsync(archive, Cancellation);
        }
    }

    private static Task PinAsync(RealCluster cluster, string image) =>
        cluster.ApplyMirrorAsync("pinned", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "pinned" }, ["agent"] = image.Length > 0 ? new JsonObject { ["image"] = image } : new JsonObject() });

    private static Task AgentsAreAsync(RealCluster cluster, string full, string pinned) => VersionsAreAsync(cluster, full, full, pinned);

    /// <summary>Waits until every agent is ready and of this version.</summary>
    private static Task VersionsAreAsync(RealCluster cluster, string version) => VersionsAreAsync(cluster, version, version, version);

    private static async Task VersionsAreAsync(RealCluster cluster, params string[] versions)
    {
        var seen = "";
        try
        {
            await RealCluster.IsTrueAsync(
                async () =>
                {
                    seen = await cluster.KubectlAsync(
                        "get", "nodemirrorstatus", "--ignore-not-found", "-o", """jsonpath={range .items[*]}{.metadata.name} {.status.agent.version} {.status.agent.ready} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}""");
                    return cluster.Nodes.Zip(versions).All(node => seen.Split('\n').Any(
                        line => line.StartsWith($"{node.First.Name} {node.Second}", StringComparison.Ordinal) && line.EndsWith(" true True", StringComparison.Ordinal)));
                },
                $"agents are {string.Join(", ", versions)}");
        }
        catch (ShouldAssertException exception)
        {
            throw new InvalidOperationException($"{exception.Message}\n{seen}\n{await cluster.DescribeAsync()}", exception);
        }
    }

    private static async Task CreateSecretAsync(RealCluster cluster, string name, params (string Key, string Value)[] data) =>
        await cluster.KubectlAsync(["create", "secret", "generic", name, "-n", "peili-system", .. data.Select(entry => $"--from-literal={entry.Key}={entry.Value}")]);

    private static Task<string> AuthorityAsync(RealCluster cluster) => cluster.DecodedAsync("secret", "peili-agent", "ca\\.crt");

    private static Task<string> UidsAsync(RealCluster cluster) => cluster.KubectlAsync("get", "nodemirrorstatus,registrymirror", "-o", "jsonpath={.items[*].metadata.uid}");

    private static string PathOf(KubernetesNode node, string registry) => Path.Combine(node.Directory, "etc/containerd/certs.d", registry, "hosts.toml");

    private static string ReadHosts(KubernetesNode node, string registry) => File.ReadAllText(PathOf(node, registry));

    private static void WriteHosts(KubernetesNode node, string registry, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(node, registry))!);
        File.WriteAllText(PathOf(node, registry), text);
    }
}
