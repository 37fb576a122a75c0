using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Overview;

public sealed class MirrorAdviceTests
{
    private const string FromHelm = """{"name":"default","annotations":{"meta.helm.sh/release-name":"peili"}}""";
    private const string FromRenderedChart = """{"name":"default","annotations":{"peili.dev/helm-values":"{}"}}""";
    private const string FromManifest = """{"name":"default"}""";
    private const string FromPlugin =
        """{"name":"default","managedFields":[{"manager":"kubectl-peili","fieldsV1":{"f:spec":{"f:mode":{}}}}]}""";

    [Theory]
    [InlineData(FromHelm, "Set registryMirrors.default.mode to Mirror in your Helm values")]
    [InlineData(FromRenderedChart, "Set registryMirrors.default.mode to Mirror in your Helm values")]
    [InlineData(FromManifest, "Set spec.mode to Mirror in the RegistryMirror's manifest")]
    [InlineData(FromPlugin, "kubectl peili install --mode Mirror --namespace mirror")]
    public void Status_turns_mirroring_on_in_the_way_of_the_installation(string metadata, string advice)
    {
        var now = DateTimeOffset.UnixEpoch;
        var @operator = new OperatorOverview(1, 1, "leader", now, now, 15, []);
        var ready = new Condition { Type = "Ready", Status = "False", Reason = "HostsNotWritten" };
        var node = Node(new() { Verdict = Verdict.Compatible, Conditions = [ready] });

        var problems = ProblemFinder.Find("mirror", @operator, [], [Mirror(metadata, MirrorMode.Inspect)], [], [node], now);

        problems[^1].Next.ShouldStartWith(advice);
    }

    [Fact]
    public void Repair_is_offered_as_Helm_values()
    {
        var finding = new NodeFinding { Reason = "ConfigPathUnset", Severity = FindingSeverity.Error };
        var node = Node(new() { Verdict = Verdict.NeedsConfiguration, Flavor = "kubeadm", Findings = [finding] });

        RemediationOffer.For(node, [Mirror(FromHelm, MirrorMode.Inspect)]).ShouldStartWith(
            "Set registryMirrors.default.mode to Mirror and registryMirrors.default.containerd.remediation to Restart in your Helm values");
    }

    [Fact]
    public void Refused_name_is_allowed_by_Helm_values()
    {
        var limits = new LoadLimits(new LoadOptions("load x", "kubectl"), [Mirror(FromHelm, MirrorMode.Mirror)]);

        var message = Should.Throw<LoadException>(() => limits.CheckNames([ImageReference.Parse("reg.test/app:1")])).Message;

        message.ShouldContain("""registryMirrors.default.loadedImages.prefixes to ["local.peili.invalid","reg.test/app"]""");
        message.ShouldNotContain("patch");
    }

    [Theory]
    [InlineData(FromManifest, false)]
    [InlineData(FromRenderedChart, false)]
    [InlineData(FromHelm, true)]
    [InlineData("""{"annotations":{"peili.dev/helm-values":"{\"loadedImages\":{\"prefixes\":[]}}"}}""", true)]
    public void Prefixes_are_at_risk_unless_the_values_omit_them(string metadata, bool isAtRisk) =>
        HelmAdvice.MayResetPrefixes(Mirror(metadata, MirrorMode.Mirror)).ShouldBe(isAtRisk);

    private static RegistryMirror Mirror(string metadata, MirrorMode mode) =>
        JsonSerializer.Deserialize($$"""{"spec":{"mode":"{{mode}}"},"metadata":{{metadata}}}""", CrdKinds.RegistryMirror.TypeInfo)!;

    private static NodeMirrorStatus Node(NodeMirrorStatusStatus status) =>
        new() { Metadata = new ObjectMeta { Name = "a" }, Status = status with { Mirror = "default" } };
}
