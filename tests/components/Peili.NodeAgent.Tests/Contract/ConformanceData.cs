using System.Text.Json.Nodes;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>
/// The kinds of content that the conformance suite of the OCI distribution specification pushes before it pulls, in the containerd of one agent, and a second agent that
/// has to get them from it. Left out is what containerd does not keep: blobs with SHA-512 digests.
/// </summary>
[Tier(Tier.E2E)]
public sealed class ConformanceData : IAsyncLifetime
{
    public const string Registry = "registry.test";

    public const string Repository = "conformance/repo1";

    private const string Empty = "application/vnd.oci.empty.v1+json";

    private ContainerdProcess? _holding;
    private ContainerdProcess? _empty;
    private TestAgent? _holder;
    private TestAgent? _other;

    internal Dictionary<string, TestImage> Tags { get; } = [];

    internal TestAgent Holder => _holder ?? throw new InvalidOperationException();

    internal TestAgent Other => _other ?? throw new InvalidOperationException();

    /// <summary>The manifest that others refer to.</summary>
    internal Digest Subject => Tags["image"].Target;

    /// <summary>An answer of each agent: of the holder, and of the one that has to find the content.</summary>
    internal async Task<IReadOnlyList<RawResponse>> AskAsync(string path, int expected)
    {
        var found = await RawClient.GetAsync(Other.Registry, path);
        found.Status.ShouldBe(expected, path);
        return [await RawClient.GetAsync(Holder.Registry, path), found];
    }

    public async ValueTask InitializeAsync()
    {
        // A skip in a fixture is a failure, so the tests skip themselves.
        if (ContainerdProcess.WhyNot() is not null)
        {
            return;
        }

        _holding = await ContainerdProcess.StartAsync();
        _empty = await ContainerdProcess.StartAsync();
        Add("image", add => Manifest(add, [add([1, 2, 3], "application/vnd.oci.image.layer.v1.tar")]));
        Add("artifact", add => Manifest(add, [add([4, 5], "text/plain")], "application/vnd.example.artifact"));
        Add("no-layers", add => Manifest(add, []));
        Add("empty-blob", add => Manifest(add, [add([], "application/octet-stream")]));
        Add("data-field", add =>
        {
            var layer = add([7, 8, 9], "application/octet-stream");
            layer["data"] = Convert.ToBase64String([7, 8, 9]);
            return Manifest(add, [layer]);
        });
        Add("custom-fields", add =>
        {
            var manifest = Manifest(add, [add([10], "application/octet-stream")]);
            manifest["org.example.custom"] = new JsonObject { ["any"] = new JsonArray(1, "2") };
            return manifest;
        });
        Add("index", add => Index([Reference(add, Manifest(add, [add([11], "application/octet-stream")]))]));
        Add("index-of-indexes", add => Index([Reference(add, Index([Reference(add, Manifest(add, [add([12], "application/octet-stream")]))]))]));
        Add("signature", add => Referring(Manifest(add, [add([13], "text/plain")], "application/vnd.example.signature")));
        Add("sbom", add => Referring(Manifest(add, [add([14], "text/plain")], configuration: "application/vnd.example.sbom")));
        Add("index-of-signatures", add =>
        {
            var index = Index([Reference(add, Manifest(add, [add([15], "text/plain")]))]);
            index["artifactType"] = "application/vnd.example.signatures";
            return Referring(index);
        });
        foreach (var image in Tags.Values)
        {
            await _holding.ImportAsync(image);
        }

        _holder = await TestAgent.StartInOverlayAsync(_holding, "holder", []);
        _other = await TestAgent.StartInOverlayAsync(_empty, "other", [_holder.Peer]);
        foreach (var reference in Tags.Values.SelectMany(image => image.Blobs.Keys.Select(digest => $"{digest}").Append(image.Name)))
        {
            await _other.WaitForHolderAsync(reference);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _other, _holder, _empty, _holding })
        {
            await (part?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    private static JsonObject Manifest(Func<byte[], string, JsonObject> add, JsonArray layers, string? artifactType = null, string configuration = Empty)
    {
        var manifest = new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciManifest, ["config"] = add("{}"u8.ToArray(), configuration), ["layers"] = layers };
        if (artifactType is not null)
        {
            manifest["artifactType"] = artifactType;
        }

        return manifest;
    }

    private static JsonObject Index(JsonArray manifests) => new() { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = manifests };

    private static JsonObject Reference(Func<byte[], string, JsonObject> add, JsonObject manifest) =>
        add(System.Text.Encoding.UTF8.GetBytes(manifest.ToJsonString()), (string)manifest["mediaType"]!);

    private JsonObject Referring(JsonObject manifest)
    {
        manifest["subject"] = new JsonObject { ["mediaType"] = MediaTypes.OciManifest, ["digest"] = Subject.ToString(), ["size"] = Tags["image"].Blobs[Subject].Length };
        manifest["annotations"] = new JsonObject { ["org.example.note"] = "a \"note\" <of> mine" };
        return manifest;
    }

    private void Add(string tag, Func<Func<byte[], string, JsonObject>, JsonObject> build) => Tags[tag] = TestImage.CreateArtifact($"{Registry}/{Repository}:{tag}", build);
}
