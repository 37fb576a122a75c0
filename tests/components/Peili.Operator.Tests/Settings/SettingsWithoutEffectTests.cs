using System.Text.Json;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Settings;

public sealed class SettingsWithoutEffectTests
{
    [Theory]
    [InlineData("""{"registries":["myRegistry.example"]}""", "spec.registries: myRegistry.example does not match")]
    [InlineData("""{"registries":["Index.Docker.io"]}""", "Write docker.io")]
    [InlineData("""{"registries":["harbor"]}""", "harbor/app is an image of docker.io")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a","registries":["Quay.io:443"]}]}""", "Write quay.io:443")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a","registries":["registry-1.docker.io"]}]}""", "Write docker.io")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a"},{"url":"http://a/v2/hub/"}]}""", "spec.additionalMirrors[1]")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a/cache/v2/hub","overridePath":false}]}""", "Set overridePath: true")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a/","overridePath":true}]}""", "remove overridePath")]
    [InlineData("""{"privateImages":"Refuse","publicImages":["index.docker.io/library"]}""", "Write docker.io/library")]
    [InlineData("""{"upstream":{"reportPulls":["hub.docker.com"]}}""", "spec.upstream.reportPulls")]
    [InlineData("""{"upstream":{"nodeCredentials":["index.docker.io"]}}""", "spec.upstream.nodeCredentials")]
    public void Name_or_path_that_cannot_work_degrades_the_mirror(string spec, string text)
    {
        var degraded = DegradedOf(spec);

        (degraded.Status, degraded.Reason).ShouldBe(("True", "IneffectiveSetting"));
        degraded.Message.ShouldContain(text, Case.Sensitive);
    }

    [Theory]
    [InlineData("""{"privateImages":"Serve","publicImages":["quay.io"]}""", "spec.publicImages has no effect without spec.privateImages")]
    [InlineData("""{"resolveTags":"Always","publicImages":["quay.io"]}""", "spec.publicImages has no effect without spec.privateImages")]
    [InlineData("""{"mode":"Inspect","containerd":{"remediation":"Restart"}}""", "spec.containerd.remediation has no effect")]
    public void Field_of_a_feature_that_is_off_is_only_named(string spec, string text)
    {
        var degraded = DegradedOf(spec);

        (degraded.Status, degraded.Reason).ShouldBe(("False", "UnusedSetting"));
        degraded.Message.ShouldContain(text);
    }

    [Theory]
    [InlineData("""{"registries":["myRegistry.example","myregistry.example","localhost","harbor:5000","Harbor","[fd00::1]:5000"]}""")]
    [InlineData("""{"additionalMirrors":[{"url":"http://v2/hub"},{"url":"http://a/v2/"},{"url":"http://a/v2/hub/v2"}]}""")]
    [InlineData("""{"additionalMirrors":[{"url":"http://a/v2/hub","overridePath":true},{"url":"http://a/hub","overridePath":true}]}""")]
    [InlineData("""{"privateImages":"Refuse","publicImages":["Quay.io/team","library/redis"]}""")]
    [InlineData("""{"publicImages":["quay.io"]}""")]
    [InlineData("""{"ports":{"metrics":28953},"metrics":{"mode":"Node"}}""")]
    public void Setting_that_can_work_is_not_reported(string spec) => DegradedOf(spec).Reason.ShouldBe("AsExpected");

    [Theory]
    [InlineData("""{"keepLayers":{"releasePercent":71,"maxPercent":11}}""")]
    [InlineData("""{"keepLayers":{"releasePercent":60}}""")]
    [InlineData("""{"relay":{"minRate":"1Mi","wait":"5s"}}""")]
    public void Changed_limit_is_not_noted(string spec) => DegradedOf(spec).Message.ShouldBe("No problems.");

    [Fact]
    public void Another_problem_does_not_hide_the_setting()
    {
        var degraded = DegradedOf("""{"registries":["Quay.io"]}""", "Secret login");

        degraded.Reason.ShouldBe("ReferenceMissing");
        degraded.Message.ShouldContain("spec.registries: Quay.io");
    }

    private static Condition DegradedOf(string spec, params string[] missing)
    {
        var mirror = JsonSerializer.Deserialize($$"""{"metadata":{"name":"default"},"spec":{{spec}}}""", CrdJson.Default.RegistryMirror)!;
        var errors = RegistryMirrorValidation.Validate(mirror);
        var seen = new MirrorObservation(mirror, errors, missing, [], [], [], 0, [], [], null, "peili-system", "privileged");
        return MirrorConditions.Of(seen, DateTimeOffset.UnixEpoch).Single(condition => condition.Type == MirrorConditions.Degraded);
    }
}
