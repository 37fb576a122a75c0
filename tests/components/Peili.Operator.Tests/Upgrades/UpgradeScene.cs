using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Serialization;
using Peili.LocalCluster;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Upgrades;

/// <summary>A real API server that changes between the CRD of 0.9.0 and the current one. Only the current operator ever runs.</summary>
internal sealed class UpgradeScene(OperatorScene scene) : IAsyncDisposable
{
    private const string DefinitionFile = "peili.dev_registrymirrors.yaml";

    public OperatorScene Operator => scene;

    /// <summary>Starts with the CRD of 0.9.0, and without an operator.</summary>
    public static async Task<UpgradeScene> StartAsync(SharedControlPlane shared)
    {
        var upgrade = new UpgradeScene(await OperatorScene.StartAsync(shared));
        await upgrade.RollBackAsync();
        return upgrade;
    }

    public async Task RollBackAsync()
    {
        await scene.StopOperatorAsync();
        await DefineAsync(RecordedRelease.PathOf("0.9.0", "schemas", "legacy", DefinitionFile), "Serve");
    }

    public Task UpgradeDefinitionAsync() => DefineAsync(Checkout.PathOf("crds", "manifests", "legacy", DefinitionFile), null);

    public async Task UpgradeAsync()
    {
        await UpgradeDefinitionAsync();
        await scene.StartOperatorAsync();
    }

    /// <summary>Waits until a new object would be younger than the CRD. The API server stores whole seconds.</summary>
    public async Task WaitForNextSecondAsync()
    {
        var now = (await ProbeAsync()).Field("metadata").Text("creationTimestamp");
        await Eventually.IsTrueAsync(
            async () => (await ProbeAsync()).Field("metadata").Text("creationTimestamp") != now, "the server's next second has begun");
    }

    /// <summary>Passes a RegistryMirror to a command of kubectl, such as <c>apply --server-side</c>.</summary>
    public Task<string> WriteAsync(string command, string name, string spec, string? helmValues = null)
    {
        var metadata = new JsonObject { ["name"] = name };
        if (helmValues is not null)
        {
            metadata["annotations"] = new JsonObject { ["peili.dev/helm-values"] = helmValues };
        }

        var mirror = $$"""{"apiVersion":"peili.dev/v1alpha1","kind":"RegistryMirror","metadata":{{metadata}},"spec":{{spec}}}""";
        return scene.FeedKubectlAsync(mirror, [.. command.Split(' '), "--validate=false", "-f", "-"]);
    }

    public Task PatchAsync(string name, string spec, string manager = "kubectl-patch") => scene.KubectlAsync(
        "patch", "registrymirror", name, "--type=merge", $"--field-manager={manager}", "-p", $$"""{"spec":{{spec}}}""");

    /// <summary>Returns the RegistryMirrors that still have Serve after the operator has reconciled each of them twice.</summary>
    public async Task<string[]> ListServingAsync()
    {
        // The second reconcile reads what the first one has written.
        for (var round = 0; round < 2; round++)
        {
            foreach (var mirror in await ListAsync())
            {
                await PatchAsync(mirror.Key.Name, $$"""{"priority":{{mirror.Spec.Priority + 1}}}""", "test");
            }

            await Eventually.IsTrueAsync(
                async () => (await ListAsync()).All(mirror => mirror.Status?.ObservedGeneration == mirror.Metadata.Generation),
                "every RegistryMirror is reconciled");
        }

        return [.. (await ListAsync()).Where(mirror => mirror.Spec.PrivateImages == PrivateImages.Serve).Select(mirror => mirror.Key.Name)];
    }

    public async ValueTask DisposeAsync()
    {
        await using (scene)
        {
            await UpgradeDefinitionAsync();
        }
    }

    private async Task<IReadOnlyList<RegistryMirror>> ListAsync() =>
        (await scene.Client.ListAsync(CrdKinds.RegistryMirror, new(), TestContext.Current.CancellationToken)).Items;

    private async Task DefineAsync(string file, string? privateImages)
    {
        await scene.KubectlAsync("apply", "--validate=false", "-f", file);
        await Eventually.IsTrueAsync(
            async () => (await ProbeAsync()).Field("spec").Text("privateImages") == privateImages, "the schema is in effect");
    }

    private async Task<JsonElement> ProbeAsync() => JsonElement.Parse(await WriteAsync("create --dry-run=server -o json", "probe", "{}"));
}
