using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>What a user sees of a RegistryMirror, on a real API server.</summary>
public sealed class RegistryMirrorTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Applied_it_labels_nodes_makes_a_DaemonSet_a_flavor_and_a_status_a_node()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        await scene.AddNodeAsync("c", kubelet: "v1.30.0+k3s1");
        await scene.AddNodeAsync("d", runtime: "cri-o://1.30.0");
        await scene.ApplyAsync("default");

        await scene.MirrorsAsync();
        var mirror = (await scene.MirrorAsync())!;
        mirror.Metadata.Finalizers.ShouldBe(["peili.dev/restore-nodes"]);
        await Eventually.IsTrueAsync(
            async () => (await scene.MirrorAsync())!.Status!.Nodes is { Selected: 4, Ready: 3, Compatible: 3, Unsupported: 1, NeedsConfiguration: 0, Unknown: 0 }, "the nodes are counted");
        (await scene.MirrorAsync())!.Status!.Flavors.Select(flavor => (flavor.Name, flavor.Nodes, flavor.Verdict)).ShouldBe(
            [("cri-o", 1, Verdict.Unsupported), ("k3s", 1, Verdict.Compatible), ("kubeadm", 2, Verdict.Compatible)]);
        (await scene.NodeAsync("c"))!.Metadata.Labels!["peili.dev/flavor"].ShouldBe("k3s");
        (await scene.NodeAsync("a"))!.Metadata.Labels!["peili.dev/mirror"].ShouldBe("default");
        (await scene.DaemonSetAsync("peili-default-k3s")).ShouldNotBeNull();
        (await scene.DaemonSetAsync("peili-default-kubeadm")).ShouldNotBeNull();
        (await scene.DaemonSetAsync("peili-default-cri-o")).ShouldBeNull();
        (await TemplateAsync(scene))["nodeSelector"]!.ToJsonString().ShouldBe("""{"kubernetes.io/os":"linux","peili.dev/flavor":"kubeadm","peili.dev/mirror":"default"}""");

        var status = (await scene.StatusAsync("a"))!;
        status.Metadata.OwnerReferences!.ShouldHaveSingleItem().Kind.ShouldBe("Node");
        status.Status!.Verdict.ShouldBe(Verdict.Compatible);
        status.Status.Agent!.Ready.ShouldBeTrue();
        (await scene.StatusAsync("d"))!.Status!.Findings.ShouldHaveSingleItem().Remedy.ShouldNotBeEmpty();
        (await scene.KubectlAsync("get", "namespace", "peili-system", "-o", "jsonpath={.metadata.labels}")).ShouldContain("\"pod-security.kubernetes.io/enforce\":\"privileged\"");
        (await scene.KubectlAsync("wait", "--for=condition=Ready", "registrymirror/default", "--timeout=10s")).ShouldContain("met");
        (await scene.KubectlAsync("get", "registrymirror,nodemirrorstatus")).ShouldContain("kubeadm");
    }

    [Fact]
    public async Task A_value_of_a_newer_version_is_reported_and_its_nodes_and_other_RegistryMirrors_go_on()
    {
        const string mode = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/relay/properties/mode/enum";
        var selected = new JsonObject { ["pool"] = "a" };
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a", labels: [("pool", "a")]);
        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = selected.DeepClone() });
        await scene.MirrorsAsync();
        await scene.StopOperatorAsync();
        var modes = await scene.KubectlAsync("get", "crd", "registrymirrors.peili.dev", "-o", "jsonpath={.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.relay.properties.mode.enum}");
        try
        {
            await SetModesAsync(new JsonArray([.. JsonNode.Parse(modes)!.AsArray().Select(value => value!.DeepClone()), JsonValue.Create("Future")]));
            await Eventually.IsTrueAsync(
                async () =>
                {
                    try
                    {
                        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = selected.DeepClone(), ["relay"] = new JsonObject { ["mode"] = "Future" } });
                        return true;
                    }
                    catch (InvalidOperationException)
                    {
                        return false; // The server still has the definition of before.
                    }
                },
                "the newer definition is in force");
            await scene.AddNodeAsync("b", labels: [("pool", "b")]);
            await scene.ApplyAsync("other", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "b" } });
            await scene.StartOperatorAsync();

            await scene.MirrorsAsync("other");
            (await scene.ConditionAsync("Stalled", "True", reason: "InvalidSpec")).Message.ShouldBe("spec.relay.mode: must have a value that this version of Peili supports");
            (await scene.NodeAsync("a"))!.Mirror.ShouldBe("default");
            (await scene.DaemonSetAsync("peili-default-kubeadm")).ShouldNotBeNull();
            await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = selected.DeepClone(), ["relay"] = new JsonObject { ["mode"] = "Off" } });
            await scene.MirrorsAsync();
        }
        finally
        {
            await SetModesAsync(JsonNode.Parse(modes)!.AsArray());
        }

        Task SetModesAsync(JsonArray values) => scene.KubectlAsync(
            "patch", "crd", "registrymirrors.peili.dev", "--type=json", "-p", new JsonArray(new JsonObject { ["op"] = "replace", ["path"] = mode, ["value"] = values }).ToJsonString());
    }

    [Fact]
    public async Task A_changed_spec_changes_the_agents()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.ApplyAsync("default", new JsonObject
        {
            ["registries"] = new JsonArray("docker.io", "quay.io"),
            ["agent"] = new JsonObject { ["image"] = "registry.test/agent:2", ["resources"] = new JsonObject { ["limits"] = new JsonObject { ["memory"] = "512Mi" } } },
            ["updateStrategy"] = new JsonObject { ["maxUnavailable"] = "2" },
            ["filters"] = new JsonArray("/secret/"),
        });

        await Eventually.IsTrueAsync(async () => (await TemplateAsync(scene))["containers"]![0]!["image"]!.GetValue<string>() == "registry.test/agent:2", "the image is another one");
        var container = (await TemplateAsync(scene))["containers"]![0]!;
        var arguments = container["args"]!.AsArray().Select(argument => argument!.GetValue<string>()).ToArray();
        arguments.ShouldContain("--registry=docker.io");
        arguments.ShouldContain("--filter=/secret/");
        arguments.ShouldContain("--flavor=kubeadm");
        container["resources"]!["limits"]!["memory"]!.GetValue<string>().ShouldBe("512Mi");
        (await scene.KubectlAsync("get", "daemonset", "-n", "peili-system", "peili-default-kubeadm", "-o", "jsonpath={.spec.updateStrategy.rollingUpdate.maxUnavailable}")).ShouldBe("2");
        await scene.MirrorsAsync();
    }

    [Fact]
    public async Task An_edited_one_is_not_ready_before_its_agents_are()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.DaemonSets.HoldAsync();
        var generation = (await scene.MirrorAsync())!.Metadata.Generation + 1;
        var told = new ConcurrentQueue<string>();
        using var watching = scene.Api.Refuse(write =>
        {
            if (write.Path.EndsWith("/registrymirrors/default/status", StringComparison.Ordinal))
            {
                told.Enqueue(JsonNode.Parse(write.Body)!["status"]!["conditions"]!.AsArray().Where(condition => (string?)condition!["type"] == "Ready" && (long?)condition["observedGeneration"] == generation)
                    .Select(condition => (string?)condition!["status"]).FirstOrDefault() ?? "");
            }

            return null;
        });

        // The operator still sees the DaemonSet as it was.
        using (scene.Api.HoldWatches("daemonsets"))
        {
            await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["image"] = "registry.test/agent:2" } });
            await scene.ConditionAsync("Ready", "False", reason: "RollingOut");
        }

        told.ShouldNotContain("True", "whoever waits for it would go on with the agents of before");
        scene.DaemonSets.RollsOut = true;
        await scene.MirrorsAsync();
    }

    [Fact]
    public async Task What_is_deleted_by_hand_comes_back_and_what_others_set_stays()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.KubectlAsync("annotate", "daemonset", "-n", "peili-system", "peili-default-kubeadm", "example.org/mine=yes");
        await scene.KubectlAsync("patch", "daemonset", "peili-default-kubeadm", "-n", "peili-system", "--type=json", "-p", """[{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"wrong:1"}]""");
        await Eventually.IsTrueAsync(async () => (await TemplateAsync(scene))["containers"]![0]!["image"]!.GetValue<string>() == "peili.dev/peili-agent:test", "the image is ours again");
        (await scene.DaemonSetAsync("peili-default-kubeadm"))!.Metadata.Annotations!["example.org/mine"].ShouldBe("yes");

        foreach (var (kind, name) in new[]
        {
            ("daemonset", "peili-default-kubeadm"), ("configmap", "peili-seeds"), ("service", "peili-agent"), ("serviceaccount", "peili-agent"), ("secret", "peili-agent"), ("secret", "peili-metrics"), ("secret", "peili-ca"),
        })
        {
            var uid = await scene.KubectlAsync("get", kind, name, "-n", "peili-system", "-o", "jsonpath={.metadata.uid}");
            await scene.KubectlAsync("delete", kind, name, "-n", "peili-system", "--wait=false");
            await Eventually.IsTrueAsync(
                async () => await scene.KubectlAsync("get", kind, name, "-n", "peili-system", "--ignore-not-found", "-o", "jsonpath={.metadata.uid}") is { Length: > 0 } again && again != uid,
                $"{kind} {name} comes back");
        }

        await scene.KubectlAsync("delete", "nodemirrorstatus", "a");
        await scene.NodeIsReadyAsync("a");
        await scene.KubectlAsync("label", "node", "a", "peili.dev/mirror-", "peili.dev/flavor-");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("a"))!.Mirror == "default", "the label comes back");
    }

    [Fact]
    public async Task A_narrowed_selector_releases_a_node_before_it_loses_its_agent()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a", labels: ("pool", "one"));
        var b = await scene.AddNodeAsync("b", labels: ("pool", "two"));
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.NodeIsReadyAsync("b");
        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });

        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Mirror is null, "b is left");
        b.Orders.ShouldBe(["Release"]);
        a.Orders.ShouldBeEmpty();
        await Eventually.IsTrueAsync(async () => await scene.StatusAsync("b") is null, "b's status goes");
        (await scene.NodeAsync("a"))!.Mirror.ShouldBe("default");

        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(() => b.Orders is ["Release", "Acquire"], "b is acquired again");
        await scene.NodeIsReadyAsync("b");
    }

    [Fact]
    public async Task Paused_it_changes_nothing()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.KubectlAsync("annotate", "registrymirror", "default", "peili.dev/paused=true");
        await scene.ConditionAsync("Progressing", "False", reason: "Paused");
        await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["image"] = "other:1" } });
        await scene.AddNodeAsync("b");
        await scene.ConditionAsync("Progressing", "False", reason: "Paused");
        (await TemplateAsync(scene))["containers"]![0]!["image"]!.GetValue<string>().ShouldBe("peili.dev/peili-agent:test");
        (await scene.NodeAsync("b"))!.Mirror.ShouldBeNull();

        await scene.KubectlAsync("annotate", "registrymirror", "default", "peili.dev/paused-");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Mirror == "default", "b is taken");
        await Eventually.IsTrueAsync(async () => (await TemplateAsync(scene))["containers"]![0]!["image"]!.GetValue<string>() == "other:1", "the image is another one");
    }

    [Fact]
    public async Task Paused_it_leaves_nodes_what_they_are_and_takes_their_startup_taint_all_the_same()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", isTainted: true, notReady: "containerd's images are not listed yet");
        await scene.ApplyAsync("default");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("a"))!.Flavor == "kubeadm", "it has the node");
        await scene.KubectlAsync("annotate", "registrymirror", "default", "peili.dev/paused=true");
        await scene.ConditionAsync("Progressing", "False", reason: "Paused");

        await SetKubeletAsync(scene, "a", "v1.30.0+k3s1");
        agent.Change(each => each.NotReady = "");
        await Eventually.IsTrueAsync(async () => !(await scene.NodeAsync("a"))!.HasStartupTaint(), "the taint goes");
        await scene.AdvanceAsync(seconds: 2);
        (await scene.NodeAsync("a"))!.Flavor.ShouldBe("kubeadm");
        agent.Orders.ShouldBeEmpty();

        await scene.KubectlAsync("annotate", "registrymirror", "default", "peili.dev/paused-");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("a"))!.Flavor == "k3s", "and now it is another one");
    }

    [Fact]
    public async Task A_node_that_loses_what_told_its_flavor_keeps_its_agent_where_that_would_be_the_same()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();

        // Kubernetes 1.34 does so.
        await scene.KubectlAsync("annotate", "node", "a", "kubeadm.alpha.kubernetes.io/cri-socket-");
        await scene.AdvanceAsync(seconds: 3);
        (await scene.NodeAsync("a"))!.Flavor.ShouldBe("kubeadm");
        agent.Orders.ShouldBeEmpty();
        (await scene.DaemonSetAsync("peili-default-unknown")).ShouldBeNull();
    }

    [Fact]
    public async Task Deleted_it_goes_also_where_somebody_else_set_the_nodes_labels()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a", labels: [("peili.dev/mirror", "default"), ("peili.dev/flavor", "kubeadm")]);
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();

        await scene.KubectlAsync("delete", "registrymirror", "default", "--timeout=30s");
        (await scene.NodeAsync("a"))!.Mirror.ShouldBeNull();
        agent.Orders.ShouldBe(["Release"]);
    }

    [Fact]
    public async Task Without_its_finalizer_it_is_gone_at_once_and_the_nodes_are_given_back_all_the_same()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        (await scene.DaemonSetAsync("peili-default-kubeadm"))!.Metadata.OwnerReferences.ShouldBeNull("or Kubernetes would delete it first");
        agent.IsUp = false;
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await scene.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", """{"metadata":{"finalizers":null}}""");
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it is gone");
        (await scene.DaemonSetAsync("peili-default-kubeadm")).ShouldNotBeNull("its agent has something to do");

        agent.IsUp = true;
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-kubeadm") is null, "its DaemonSet goes");
        agent.Orders.ShouldBe(["Release"]);
        (await scene.NodeAsync("a"))!.Mirror.ShouldBeNull();
    }

    [Fact]
    public async Task Of_two_that_select_a_node_the_older_has_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a", labels: ("pool", "one"));
        await scene.AddNodeAsync("b", labels: ("pool", "two"));
        await scene.ApplyAsync("older", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        await scene.MirrorsAsync("older");
        await Task.Delay(1100, Cancellation); // creation times have whole seconds
        await scene.ApplyAsync("younger");

        (await scene.ConditionAsync("Conflicted", "True", "younger")).Message.ShouldContain("a (older)");
        await scene.EventAsync("NodesHeldByOther", "younger", "Warning");
        await scene.MirrorsAsync("younger");
        (await scene.ConditionAsync("Conflicted", "False", "older")).Reason.ShouldBe("NoConflict");
        (await scene.NodeAsync("a"))!.Mirror.ShouldBe("older");
        (await scene.NodeAsync("b"))!.Mirror.ShouldBe("younger");

        await scene.KubectlAsync("delete", "registrymirror", "older", "--timeout=60s");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("a"))!.Mirror == "younger", "the younger gets it");
        await scene.ConditionAsync("Conflicted", "False", "younger");
    }

    [Fact]
    public async Task Nodes_are_selected_by_expressions_and_the_highest_priority_has_a_node_without_a_conflict()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("general", labels: ("pool", "general"));
        await scene.AddNodeAsync("gpu", labels: ("pool", "gpu"));
        await scene.AddNodeAsync("other");
        await scene.ApplyAsync("all", new JsonObject
        {
            ["nodeSelectorExpressions"] = new JsonArray(new JsonObject { ["key"] = "pool", ["operator"] = "NotIn", ["values"] = new JsonArray("gpu") }),
        });
        await scene.MirrorsAsync("all");
        (await scene.MirrorAsync("all"))!.Status!.Nodes.Selected.ShouldBe(2);
        (await scene.NodeAsync("gpu"))!.Mirror.ShouldBeNull("all but the pool gpu");

        // Younger, and so without a priority it would not get the node.
        await scene.ApplyAsync("all");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("gpu"))!.Mirror == "all", "every node is selected");
        await scene.ApplyAsync("gpu", new JsonObject { ["priority"] = 10, ["nodeSelector"] = new JsonObject { ["pool"] = "gpu" } });
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("gpu"))!.Mirror == "gpu", "the one with the higher priority has it");
        await scene.MirrorsAsync("gpu");
        await scene.ConditionAsync("Conflicted", "False", "all");
        await scene.ConditionAsync("Conflicted", "False", "gpu");

        // While it is paused nobody takes the node from it.
        await scene.KubectlAsync("annotate", "registrymirror", "gpu", "peili.dev/paused=true");
        await scene.ConditionAsync("Progressing", "False", "gpu", reason: "Paused");
        await scene.ApplyAsync("all", new JsonObject { ["priority"] = 20 });
        (await scene.ConditionAsync("Conflicted", "True", "all")).Message.ShouldContain("gpu (gpu)");
        (await scene.NodeAsync("gpu"))!.Mirror.ShouldBe("gpu");
    }

    [Fact]
    public async Task An_older_one_that_is_widened_gets_the_node_of_a_younger_one_without_a_release()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a", labels: ("pool", "one"));
        var b = await scene.AddNodeAsync("b", labels: ("pool", "two"));
        await scene.ApplyAsync("older", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        await Task.Delay(1100, Cancellation); // creation times have whole seconds
        await scene.ApplyAsync("younger", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "two" } });
        await scene.MirrorsAsync("younger");
        b.Orders.ShouldBeEmpty();

        await scene.ApplyAsync("older");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Mirror == "older", "the older has it");
        (await scene.ConditionAsync("Conflicted", "True", "younger")).Message.ShouldContain("b (older)");
        await scene.ConditionAsync("Ready", "True", "younger", reason: "NoNodes");
        await scene.MirrorsAsync("older");
        (await scene.StatusAsync("b"))!.Status!.Mirror.ShouldBe("older");

        await scene.ApplyAsync("older", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("b"))!.Mirror == "younger", "the younger gets it back");
        await scene.ConditionAsync("Conflicted", "False", "younger");
        await scene.MirrorsAsync("younger");
        b.Orders.ShouldBeEmpty();
    }

    [Fact]
    public async Task Pod_Security_labels_are_kept_where_that_is_wanted_and_else_only_asked_for()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/enforce-", "pod-security.kubernetes.io/audit-", "pod-security.kubernetes.io/warn-");
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default", new JsonObject { ["podSecurity"] = "Report" });
        var command = (await scene.ConditionAsync("PodSecurityReady", "False", reason: "NoLabel")).Message.Split("Run: kubectl ")[1];
        await scene.EventAsync("NoLabel", "default", "Warning");
        await scene.MirrorsAsync();
        (await LabelsAsync(scene)).ShouldNotContain("pod-security");
        (await scene.StatusAsync("a"))!.Status!.PodSecurity!.Satisfied.ShouldBeFalse();

        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/enforce=restricted");
        await scene.ConditionAsync("PodSecurityReady", "False", reason: "TooStrict");
        await scene.KubectlAsync(command.Split(' '));
        await scene.ConditionAsync("PodSecurityReady", "True");
        (await LabelsAsync(scene)).ShouldNotContain("pod-security.kubernetes.io/audit", customMessage: "what it says is enough");

        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/audit=restricted", "--overwrite");
        await scene.ApplyAsync("default");
        await scene.ConditionAsync("PodSecurityReady", "True");
        var labels = await LabelsAsync(scene);
        labels.ShouldContain("\"pod-security.kubernetes.io/enforce\":\"privileged\"");
        labels.ShouldContain("\"pod-security.kubernetes.io/audit\":\"restricted\"", customMessage: "it keeps no pod away, and somebody else set it");
        labels.ShouldNotContain("pod-security.kubernetes.io/warn");
        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/audit-");
    }

    [Fact]
    public async Task Secrets_of_additional_mirrors_are_waited_for_and_reach_the_agents()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default", new JsonObject
        {
            ["additionalMirrors"] = new JsonArray(new JsonObject { ["url"] = "https://mirror.test", ["credentialsSecretRef"] = new JsonObject { ["name"] = "login" } }),
        });
        (await scene.ConditionAsync("Degraded", "True", reason: "ReferenceMissing")).Message.ShouldContain("Secret peili-system/login");
        await scene.EventAsync("ReferenceMissing", "default", "Warning");
        (await scene.DaemonSetAsync("peili-default-kubeadm")).ShouldBeNull();

        await scene.FeedKubectlAsync(
            """{"apiVersion":"v1","kind":"Secret","metadata":{"name":"login","namespace":"peili-system"},"data":{"username":"amFuZQ==","password":"b25l"}}""", "create", "--validate=false", "-f", "-");
        await scene.MirrorsAsync();
        var first = await RevisionAsync(scene);
        (await ConfigurationAsync(scene)).ShouldContain(Convert.ToBase64String("jane:one"u8));

        await scene.KubectlAsync("patch", "secret", "login", "-n", OperatorScene.Namespace, "--type=merge", "-p", """{"data":{"password":"dHdv"}}""");
        await Eventually.IsTrueAsync(async () => await RevisionAsync(scene) != first, "agents are rolled out with it");
        (await ConfigurationAsync(scene)).ShouldContain(Convert.ToBase64String("jane:two"u8));
        await scene.KubectlAsync("delete", "secret", "peili-mirror-default", "-n", OperatorScene.Namespace);
        await Eventually.IsTrueAsync(async () => (await scene.KubectlAsync("get", "secret", "peili-mirror-default", "-n", OperatorScene.Namespace, "--ignore-not-found", "-o", "name")).Length > 0, "it comes back");

        static Task<string> RevisionAsync(OperatorScene scene) =>
            scene.KubectlAsync("get", "daemonset", "peili-default-kubeadm", "-n", OperatorScene.Namespace, "-o", "jsonpath={.spec.template.metadata.annotations.peili\\.dev/configuration}");

        static async Task<string> ConfigurationAsync(OperatorScene scene) => Encoding.UTF8.GetString(
            Convert.FromBase64String(await scene.KubectlAsync("get", "secret", "peili-mirror-default", "-n", OperatorScene.Namespace, "-o", "jsonpath={.data.agent\\.yaml}")));
    }

    [Fact]
    public async Task What_the_schema_of_an_old_server_lets_through_is_told_by_a_condition()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.ApplyAsync("default", new JsonObject { ["upstreamFallback"] = false, ["resolveTags"] = "Never" });

        (await scene.ConditionAsync("Degraded", "True", reason: "InvalidSpec")).Message.ShouldContain("resolveTags");
        await scene.EventAsync("InvalidSpec", "default", "Warning");
        (await scene.ConditionAsync("Ready", "False")).Reason.ShouldBe("InvalidSpec");
        (await scene.NodeAsync("a"))!.Mirror.ShouldBe("default", "what it has it keeps");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
    }

    [Fact]
    public async Task Deleted_it_gives_every_node_back_and_goes()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        var b = await scene.AddNodeAsync("b", kubelet: "v1.30.0+k3s1");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        b.Left.Add("/etc/containerd/certs.d/_default/hosts.toml: read-only file system");
        await scene.KubectlAsync("delete", "registrymirror", "default", "--timeout=60s");

        await scene.EventAsync("HostsLeft", "b", "Warning");
        a.Orders.ShouldBe(["Release"]);
        b.Orders.ShouldBe(["Release"]);
        (await scene.NodeAsync("a"))!.Mirror.ShouldBeNull();
        (await scene.NodeAsync("b"))!.Flavor.ShouldBeNull();
        (await scene.DaemonSetAsync("peili-default-kubeadm")).ShouldBeNull();
        await Eventually.IsTrueAsync(async () => await scene.StatusAsync("a") is null, "the status goes");
    }

    [Fact]
    public async Task A_deleted_one_whose_agent_is_away_for_a_moment_waits_for_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        a.IsUp = false;
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        (await scene.ConditionAsync("Progressing", "True", reason: "Deleting")).Message.ShouldContain("a");
        (await scene.NodeAsync("a"))!.Mirror.ShouldBe("default");
        a.IsUp = true;
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");
        a.Orders.ShouldBe(["Release"]);
    }

    [Fact]
    public async Task A_deleted_one_whose_node_is_down_goes_after_two_minutes_and_an_event_names_the_node()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.KubectlAsync("taint", "node", "a", "node.kubernetes.io/unreachable=:NoExecute");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.NodeIsReadyAsync("a");
        a.IsUp = false;
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await scene.ConditionAsync("Progressing", "True", reason: "Deleting");
        await scene.AdvanceAsync(seconds: 5);
        (await scene.MirrorAsync()).ShouldNotBeNull("two minutes are not over");

        scene.Time.Leap(TimeSpan.FromMinutes(2));
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");
        await scene.EventAsync("NotReleased", "a", "Warning");
    }

    [Fact]
    public async Task A_node_whose_agent_is_gone_is_cleaned_up_by_a_pod()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        a.IsUp = false;
        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await scene.ConditionAsync("Progressing", "True", reason: "Deleting");
        await scene.WaitOutAsync("a");

        await scene.PodIsAsync("peili-cleanup-a", exists: true);
        (await scene.KubectlAsync("get", "pod", "peili-cleanup-a", "-n", OperatorScene.Namespace, "-o", "jsonpath={.spec.nodeName} {.spec.containers[0].args}"))
            .ShouldBe("""a ["cleanup","--host-root=/host","--state-path=/var/lib/peili","--keep-configured"]""");
        (await scene.MirrorAsync()).ShouldNotBeNull("it waits for that");
        await scene.EndPodAsync("peili-cleanup-a", "Succeeded", 0);
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");
        await scene.EventAsync("CleanedUp", "a");
        await scene.PodIsAsync("peili-cleanup-a", exists: false);
        (await scene.NodeAsync("a"))!.Flavor.ShouldBeNull();
    }

    [Fact]
    public async Task Deleted_with_an_image_that_is_nowhere_it_waits_for_no_agent_and_the_operators_own_image_cleans_up()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var ran = await scene.AddNodeAsync("ran", labels: ("pool", "one"));
        var never = await scene.AddNodeAsync("never", labels: ("pool", "two"));
        await scene.ApplyAsync("default", new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = "one" } });
        await scene.MirrorsAsync();
        ran.IsUp = false;
        never.IsUp = false;
        await scene.ApplyAsync("default", new JsonObject { ["agent"] = new JsonObject { ["image"] = "registry.test/wrong:1" } });
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("never"))!.Mirror == "default", "it has both nodes");
        await scene.AddAgentPodAsync("ran", "ImagePullBackOff");
        await scene.AddAgentPodAsync("never", "ErrImagePull");
        await scene.ConditionAsync("Degraded", "True", reason: "AgentsFailing");

        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("never"))!.Mirror is null, "nothing is to be restored on a node that never had an agent");
        await Eventually.IsTrueAsync(async () => (await scene.NodeAsync("ran"))!.Flavor == "cleanup", "the other is cleaned up at once");
        await scene.RemovePodAsync("agent-ran");
        await scene.PodIsAsync("peili-cleanup-ran", exists: true);
        (await ImageAsync()).ShouldBe("registry.test/wrong:1");
        await scene.HoldPodAsync("peili-cleanup-ran", "ErrImagePull");
        await scene.PodIsAsync("peili-cleanup-ran", exists: false);

        // kubelet ends a deleted pod as failed, and then removes it.
        await scene.EndPodAsync("peili-cleanup-ran", "Failed", 137);
        await scene.AdvanceAsync(seconds: 5);
        await scene.RemovePodAsync("peili-cleanup-ran");
        await scene.PodIsAsync("peili-cleanup-ran", exists: true);
        (await ImageAsync()).ShouldBe("peili.dev/peili-agent:test");
        await scene.EndPodAsync("peili-cleanup-ran", "Succeeded", 0);
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");

        Task<string> ImageAsync() => scene.KubectlAsync("get", "pod", "peili-cleanup-ran", "-n", OperatorScene.Namespace, "-o", "jsonpath={.spec.containers[0].image}");
    }

    [Fact]
    public async Task A_new_node_with_the_labels_of_a_RegistryMirror_that_is_gone_loses_them_and_needs_no_cleanup()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a", labels: [(Node.MirrorLabel, "gone"), (Node.FlavorLabel, "kubeadm")]);

        await Eventually.IsTrueAsync(async () => await scene.NodeAsync("a") is { Mirror: null, Flavor: null }, "the labels of the NodePool are removed");
        await scene.PodIsAsync("peili-cleanup-a", exists: false);
    }

    [Fact]
    public async Task A_cleanup_that_fails_or_never_ends_keeps_nobody_waiting()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agents = new[] { await scene.AddNodeAsync("a"), await scene.AddNodeAsync("b") };
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        foreach (var agent in agents)
        {
            agent.IsUp = false;
        }

        await scene.KubectlAsync("delete", "registrymirror", "default", "--wait=false");
        await scene.ConditionAsync("Progressing", "True", reason: "Deleting");
        await scene.WaitOutAsync("a");
        await scene.WaitOutAsync("b");
        await scene.PodIsAsync("peili-cleanup-a", exists: true);
        await scene.PodIsAsync("peili-cleanup-b", exists: true);
        await scene.EndPodAsync("peili-cleanup-a", "Failed", 1);
        await scene.EventAsync("NotReleased", "a", "Warning");
        scene.Time.Leap(TimeSpan.FromMinutes(3));
        await Eventually.IsTrueAsync(async () => await scene.MirrorAsync() is null, "it goes");
        await scene.EventAsync("NotReleased", "b", "Warning");
    }

    [Fact]
    public async Task When_nothing_changes_nothing_is_written()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.AddNodeAsync("b");
        var lost = await scene.AddNodeAsync("lost");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.NodeIsReadyAsync("b");
        lost.Change(agent => agent.IsUp = false);
        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status!.Nodes.Ready == 2, "the lost one is counted no more");
        (await scene.ConditionAsync("Ready", "True")).Message.ShouldContain("2 of 3 nodes mirror. Not ready: lost.");
        await SettleAsync(scene);

        var before = scene.Writes;
        await scene.AdvanceAsync(seconds: 8);
        (scene.Writes - before).ShouldBe(0);
    }

    [Fact]
    public async Task A_status_stands_until_an_operator_that_starts_anew_has_asked_the_agent()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var a = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.NodeIsReadyAsync("a");
        await SettleAsync(scene);
        var before = (await scene.StatusAsync("a"))!.Metadata.ResourceVersion;
        await scene.StopOperatorAsync();
        var asked = a.Asked;
        a.Hesitation = TimeSpan.FromSeconds(1);
        await scene.StartOperatorAsync();
        await Eventually.IsTrueAsync(() => a.Asked > asked, "the agent has answered");
        await SettleAsync(scene);
        (await scene.StatusAsync("a"))!.Metadata.ResourceVersion.ShouldBe(before);
    }

    [Fact]
    public async Task Another_replica_takes_over_with_what_it_finds()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await using var other = scene.BuildOperator();
        await other.StartAsync(Cancellation);
        await scene.StopOperatorAsync();
        await scene.AddNodeAsync("b");
        await scene.NodeIsReadyAsync("b");
        await other.StopAsync(Cancellation);
    }

    private static Task<Node?> SetKubeletAsync(OperatorScene scene, string node, string version) => scene.Client.PatchAsync(
        Kinds.Node, new NamespacedName(null, node), Patch.Merge(new JsonObject { ["status"] = new JsonObject { ["nodeInfo"] = new JsonObject { ["kubeletVersion"] = version } } }), Cancellation, "status");

    private static async Task SettleAsync(OperatorScene scene)
    {
        for (var (before, quiet) = (-1L, 0); quiet < 3; quiet = scene.Writes == before ? quiet + 1 : 0)
        {
            before = scene.Writes;
            await Task.Delay(1000, Cancellation);
        }
    }

    private static Task<string> LabelsAsync(OperatorScene scene) => scene.KubectlAsync("get", "namespace", OperatorScene.Namespace, "-o", "jsonpath={.metadata.labels}");

    private static async Task<JsonNode> TemplateAsync(OperatorScene scene) =>
        JsonNode.Parse(await scene.KubectlAsync("get", "daemonset", "-n", "peili-system", "peili-default-kubeadm", "-o", "jsonpath={.spec.template.spec}"))!;
}
