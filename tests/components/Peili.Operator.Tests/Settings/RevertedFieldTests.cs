using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.LocalCluster;
using Peili.Operator.Tests.Support;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Settings;

/// <summary>
/// Sets each field of the schema and takes it back. The field must change an object or be named in the status, and must leave no trace.
/// </summary>
/// <remarks>
/// These effects are meant to last: pulled images, a repaired containerd, a removed startup taint, the namespace's Pod Security label,
/// the choice of nodes for copies and seeds, the agents' state folder once they have mirrored, and the ConfigMap with the program of
/// pull pods, which goes with the last ImageSet.
/// </remarks>
[Tier(Tier.E2E)]
public sealed class RevertedFieldTests(SharedControlPlane shared)
{
    private static readonly NamespacedName s_name = new(null, "default");
    private static readonly Poll s_poll = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(10));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public Task Every_field_of_a_RegistryMirror_leaves_no_trace() =>
        CheckAsync("RegistryMirror", "registrymirrors", FieldExamples.OfRegistryMirror);

    [Fact]
    public Task Every_field_of_an_ImageSet_leaves_no_trace() => CheckAsync("ImageSet", "imagesets", FieldExamples.OfImageSet);

    private static async Task<JsonNode[]> ListChangesAsync(OperatorScene scene, string plural, string[] examples)
    {
        var definition = JsonNode.Parse(await scene.KubectlAsync("get", "crd", $"{plural}.peili.dev", "-o", "json"))!;
        var schema = definition["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!;
        JsonNode[] changes = [.. SpecSchema.ListChoices(schema), .. examples.Select(example => JsonNode.Parse(example)!)];
        SpecSchema.FindUnset(schema, changes).ShouldBeEmpty($"each field needs an example in {nameof(FieldExamples)}");
        return changes;
    }

    /// <summary>Changes the spec, and waits until the status is about that generation.</summary>
    private static async Task PatchAsync(OperatorScene scene, ResourceKind<ApiObject> kind, Patch patch)
    {
        var patched = await scene.Client.PatchAsync(kind, s_name, patch, Cancellation);
        var isObserved = await s_poll.TryUntilAsync(
            async () =>
            {
                var current = await scene.Client.GetAsync(kind, s_name, Cancellation);
                return current!.Field("status").Field("observedGeneration").GetInt64() == patched!.Metadata.Generation;
            },
            Cancellation);
        isObserved.ShouldBeTrue($"the operator reconciles {patched!.Field("spec")}");
    }

    private static IEnumerable<string> Compare(string[] before, string[] after) =>
        [.. before.Except(after).Select(line => $"- {line}"), .. after.Except(before).Select(line => $"+ {line}")];

    private async Task CheckAsync(string kindName, string plural, string[] examples)
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var versions = await scene.KubectlAsync("api-versions");
        Assert.SkipUnless(versions.Split('\n').Contains("policy/v1"), "needs Kubernetes 1.21 or newer");
        await using var settings = new SettingsScene(scene);
        var changes = await ListChangesAsync(scene, plural, examples);
        var fresh = await settings.InstallAsync();
        var kind = ResourceKinds.Any("peili.dev", "v1alpha1", plural, kindName, isNamespaced: false);
        var original = await scene.Client.GetAsync(kind, s_name, Cancellation);
        var revert = JsonNode.Parse($$"""[{"op":"replace","path":"/spec","value":{{original!.Field("spec")}}}]""")!.AsArray();
        foreach (var change in changes)
        {
            var text = change.ToJsonString();
            var mustShow = !FieldExamples.WithoutVisibleEffect.Contains(text);

            await PatchAsync(scene, kind, Patch.Merge(new JsonObject { ["spec"] = change }));
            await settings.WaitAsync($"setting {text}", lines => mustShow && lines.SequenceEqual(fresh) ? ["nothing has changed"] : []);

            await PatchAsync(scene, kind, Patch.Json(revert));
            await settings.WaitAsync($"reverting {text}", lines => Compare(fresh, lines));
        }
    }
}
