using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Settings;

/// <summary>What the status of the pool <c>gpu</c> reports, given its spec and that of the pool <c>default</c>.</summary>
public sealed class PoolComparisonTests
{
    private const string Serve = """{"privateImages":"Serve"}""";
    private const string Always = """{"resolveTags":"Always"}""";
    private const string Ignore = """{"upstream":{"pullCredentials":"Ignore"}}""";
    private const string Refuse = """{"privateImages":"Refuse"}""";
    private const string Cache = """{"additionalMirrors":[{"url":"https://cache.test"}]}""";

    [Theory]
    [InlineData("{}", Refuse, "spec.privateImages", "Set it to Refuse in gpu.")]
    [InlineData(Serve, Refuse, "spec.privateImages", "a pull secret that may be revoked")]
    [InlineData(Always, Serve, "spec.resolveTags", "Set it to WhenUpstreamDown in gpu.")]
    [InlineData(Always, Ignore, "spec.resolveTags", "even while the registry is up")]
    [InlineData("""{"privateImages":"Serve","upstreamFallback":false}""", Serve, "spec.upstreamFallback", "spec.privateImages: Verified")]
    [InlineData(
        """{"privateImages":"Serve","upstreamFallback":false,"additionalMirrors":[{"url":"https://a.test","registries":["quay.io"]}]}""",
        Serve,
        "spec.upstreamFallback",
        "even while the registry is up")]
    public void Pool_that_opens_private_images_is_degraded(string gpu, string other, string fields, string text)
    {
        var degraded = DegradedOf(gpu, other);

        (degraded.Status, degraded.Reason).ShouldBe(("True", "IneffectiveSetting"));
        FieldsOf(Compare(gpu, other).LostProtection).ShouldBe(fields);
        degraded.Message.ShouldContain("RegistryMirror gpu and default");
        degraded.Message.ShouldContain(text, Case.Sensitive);
        Compare(other, gpu).LostProtection.ShouldBeEmpty("only the weaker pool reports it");
    }

    [Theory]
    [InlineData("""{"registries":["docker.io"]}""", "{}", "spec.registries", "Remove it from gpu")]
    [InlineData("""{"registries":["docker.io"]}""", """{"registries":["docker.io","quay.io"]}""", "spec.registries", "images of quay.io.")]
    [InlineData("""{"filters":["a"]}""", """{"filters":["a",":latest$"]}""", "spec.filters", "match :latest$.")]
    [InlineData("{}", Cache, "spec.additionalMirrors", "https://cache.test")]
    [InlineData(
        """{"additionalMirrors":[{"url":"https://cache.test","registries":["quay.io"]}]}""", Cache, "spec.additionalMirrors", "cache")]
    [InlineData("{}", """{"upstream":{"reportPulls":["harbor.test"]}}""", "spec.upstream.reportPulls", "harbor.test")]
    [InlineData(
        """{"privateImages":"Refuse","upstream":{"pullCredentials":"Ignore"}}""", "{}", "spec.upstream.pullCredentials", "to Use")]
    [InlineData(Ignore, Refuse, "spec.upstream.pullCredentials", "get no private image from the other nodes")]
    [InlineData(Always, "{}", "spec.resolveTags", "get no private image from the other nodes")]
    [InlineData(Always, "{}", "spec.resolveTags", "it records no grants")]
    [InlineData("""{"keepLayers":{"mode":"Disabled"}}""", "{}", "spec.keepLayers.mode", "to Enabled")]
    [InlineData("{}", """{"loadedImages":{"prefixes":["corp.test/team"]}}""", "spec.loadedImages.prefixes", "corp.test/team")]
    [InlineData("{}", """{"loadedImages":{"maxSize":"100Gi"}}""", "spec.loadedImages.maxSize", "Set it to 100Gi")]
    [InlineData("""{"loadedImages":{"drainTimeout":"0s"}}""", "{}", "spec.loadedImages.drainTimeout", "Set it to 30m")]
    public void Difference_that_changes_the_images_of_pods_is_a_note(string gpu, string other, string field, string text)
    {
        var degraded = DegradedOf(gpu, other);

        (degraded.Status, degraded.Reason).ShouldBe(("False", "PoolsDiffer"));
        FieldsOf(Compare(gpu, other).Notes).ShouldBe(field);
        degraded.Message.ShouldContain("RegistryMirror gpu and default");
        degraded.Message.ShouldContain(text, Case.Sensitive);
    }

    [Theory]
    [InlineData(Serve, "{}")]
    [InlineData("{}", Serve)]
    [InlineData(Refuse, "{}")]
    [InlineData("""{"mode":"Inspect"}""", Refuse)]
    [InlineData("{}", """{"mode":"Inspect","privateImages":"Refuse"}""")]
    [InlineData("""{"resolveTags":"Never"}""", "{}")]
    [InlineData(Always, """{"privateImages":"Serve","upstreamFallback":false}""")]
    [InlineData("""{"upstreamFallback":false}""", Serve)]
    [InlineData("""{"privateImages":"Serve","upstreamFallback":false}""", "{}")]
    [InlineData("""{"upstreamFallback":false,"additionalMirrors":[{"url":"https://Cache.test/"}]}""", Cache)]
    [InlineData("""{"publicImages":["quay.io"],"upstream":{"nodeCredentials":["ecr.test"]}}""", "{}")]
    [InlineData("""{"privateImages":"Refuse","publicImages":["quay.io"]}""", Refuse)]
    [InlineData("""{"loadedImages":{"maxSize":"20480Mi","drainTimeout":"1h"}}""", "{}")]
    [InlineData(
        """{"uploads":{"concurrent":32},"ports":{"peer":28951},"relay":{"mode":"Disabled"},"keepLayers":{"maxPercent":30}}""", "{}")]
    public void Difference_that_harms_no_other_pool_is_not_reported(string gpu, string other) =>
        DegradedOf(gpu, other).Reason.ShouldBe("AsExpected");

    [Fact]
    public void Pools_without_a_common_registry_cannot_open_each_others_images() =>
        Compare("""{"registries":["docker.io"]}""", """{"registries":["quay.io"],"privateImages":"Refuse"}""")
            .LostProtection.ShouldBeEmpty();

    [Fact]
    public void Node_that_needs_configuration_does_not_hide_opened_images()
    {
        var node = (new Node(), FlavorCatalog.BuiltIn.Unknown, new NodeMirrorStatusStatus { Verdict = Verdict.NeedsConfiguration });

        var degraded = DegradedOf("{}", Refuse, node);

        degraded.Reason.ShouldBe("IneffectiveSetting");
        degraded.Message.ShouldMatch("containerd needs configuration.*spec.privateImages");
        RemedyHint.RestOf(degraded.Message).ShouldNotBeNull().ShouldContain("spec.privateImages");
    }

    [Fact]
    public void Pool_that_is_being_deleted_makes_no_promise()
    {
        var deleted = MirrorOf("default", Refuse);
        deleted = deleted with { Metadata = deleted.Metadata with { DeletionTimestamp = DateTimeOffset.UnixEpoch } };

        PoolComparison.Of(MirrorOf("gpu", "{}"), [deleted]).LostProtection.ShouldBeEmpty();
    }

    [Fact]
    public void Pools_with_the_same_setting_share_one_sentence()
    {
        var others = Enumerable.Range(1, 7).Select(number => MirrorOf($"p{number}", Refuse));

        PoolComparison.Of(MirrorOf("gpu", "{}"), others).LostProtection.ShouldHaveSingleItem().ShouldBe(
            "spec.privateImages differs between RegistryMirror gpu and p1, p2, p3, p4, p5 and 2 more: in an outage, pods of gpu get the "
            + "private images of all nodes with a pull secret that may be revoked. Set it to Refuse in gpu.");
    }

    private static string FieldsOf(IEnumerable<string> texts) => string.Join(' ', texts.Select(text => text.Split(' ')[0]));

    private static PoolComparison Compare(string gpu, string other) =>
        PoolComparison.Of(MirrorOf("gpu", gpu), [MirrorOf("gpu", gpu), MirrorOf("default", other)]);

    private static RegistryMirror MirrorOf(string name, string spec)
    {
        var mirror = JsonSerializer.Deserialize($$"""{"metadata":{"name":"{{name}}"},"spec":{{spec}}}""", CrdJson.Default.RegistryMirror)!;
        RegistryMirrorValidation.Validate(mirror).ShouldBeEmpty();
        return mirror;
    }

    private static Condition DegradedOf(string gpu, string other, params (Node, Flavor, NodeMirrorStatusStatus?)[] nodes)
    {
        var seen = new MirrorObservation(MirrorOf("gpu", gpu), [], [], nodes, [], [], 0, [], [], null, "peili-system", "privileged")
        {
            OtherPools = Compare(gpu, other),
        };
        return MirrorConditions.Of(seen, DateTimeOffset.UnixEpoch).Single(condition => condition.Type == MirrorConditions.Degraded);
    }
}
