using System.Globalization;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>What only newer servers do, such as one that KUBEBUILDER_ASSETS names. The server is asked; an older one skips the test.</summary>
public sealed class ServerFeatureTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rules_of_the_definitions_are_the_servers_own()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await SkipBeforeAsync(scene, 25, "knows no CEL rules in definitions");

        // A changed definition takes effect at an unknown time, but a new one is established with its rules.
        const string Group = "rules.peili.test";
        var file = Checkout.PathOf("crds", "manifests", "peili.dev_registrymirrors.yaml");
        var definition = (await File.ReadAllTextAsync(file, Cancellation))
            .Replace("name: registrymirrors.peili.dev", $"name: registrymirrors.{Group}", StringComparison.Ordinal)
            .Replace("group: peili.dev", $"group: {Group}", StringComparison.Ordinal);
        await scene.FeedKubectlAsync(definition, "create", "-f", "-");
        try
        {
            await Eventually.IsTrueAsync(IsEstablishedAsync, "the definition is established");
            const string Mirror = $$$"""
                {"apiVersion": "{{{Group}}}/v1alpha1", "kind": "RegistryMirror", "metadata": {"name": "default"},
                 "spec": {"upstreamFallback": false, "resolveTags": "Never"}}
                """;

            var refusal = await Should.ThrowAsync<InvalidOperationException>(
                () => scene.FeedKubectlAsync(Mirror, "create", "--raw", $"/apis/{Group}/v1alpha1/registrymirrors?dryRun=All", "-f", "-"));

            refusal.Message.ShouldContain("must");
        }
        finally
        {
            await scene.KubectlAsync("delete", "crd", $"registrymirrors.{Group}");
        }

        async Task<bool> IsEstablishedAsync()
        {
            const string Established = "jsonpath={.status.conditions[?(@.type=='Established')].status}";
            return (await scene.KubectlAsync("get", "crd", $"registrymirrors.{Group}", "-o", Established)).Trim() == "True";
        }
    }

    [Fact]
    public async Task Pod_Security_admission_takes_agents_once_the_labels_are_set()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        await SkipBeforeAsync(scene, 25, "has no Pod Security admission");
        await scene.KubectlAsync("label", "namespace", OperatorScene.Namespace, "pod-security.kubernetes.io/enforce=restricted", "--overwrite");
        await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default", new JsonObject { ["podSecurity"] = "Report" });
        await scene.ConditionAsync("PodSecurityReady", "False", reason: "TooStrict");
        await Eventually.IsTrueAsync(async () => await scene.DaemonSetAsync("peili-default-kubeadm") is not null, "there is a DaemonSet");
        var template = JsonNode.Parse(await scene.KubectlAsync("get", "daemonset", "peili-default-kubeadm", "-n", OperatorScene.Namespace, "-o", "jsonpath={.spec.template}"))!.AsObject();
        (template["apiVersion"], template["kind"]) = ("v1", "Pod");
        template["metadata"]!["name"] = "admitted";
        template["metadata"]!["namespace"] = OperatorScene.Namespace;
        (await RefusalAsync(scene, template.ToJsonString())).ShouldContain("PodSecurity");

        await scene.ApplyAsync("default");
        await scene.ConditionAsync("PodSecurityReady", "True");
        await scene.FeedKubectlAsync(template.ToJsonString(), "create", "--dry-run=server", "-f", "-");
    }

    private static async Task SkipBeforeAsync(OperatorScene scene, int minor, string lack)
    {
        var version = await scene.Client.GetVersionAsync(Cancellation);

        // One that was built here from Debian's source, which is old, does not know its version.
        Assert.SkipUnless(int.TryParse(version.Minor.TrimEnd('+'), NumberStyles.None, CultureInfo.InvariantCulture, out var its) && its >= minor, $"Kubernetes {version.GitVersion} {lack}");
    }

    private static async Task<string> RefusalAsync(OperatorScene scene, string manifest) =>
        (await Should.ThrowAsync<InvalidOperationException>(() => scene.FeedKubectlAsync(manifest, "create", "--validate=false", "--dry-run=server", "-f", "-"))).Message;
}
