using Google.Protobuf.Collections;
using Peili.AgentApi;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>
/// Detects the changes of a LoadedImage, a node or its agent's report that need a new <see cref="LoadPlan"/>. Most do not: kubelets and
/// agents keep reporting, and a plan reads all nodes. The free space only orders the candidates for a new copy, so it needs none.
/// </summary>
internal sealed class LoadInputs(ClusterCache cache, AgentReports reports, PoolExits exits)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, NodeInputs> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<NamespacedName, (string? Uid, long? Generation)> _images = [];

    /// <summary>Returns true if a LoadedImage is new or gone, or has another spec than at the last call.</summary>
    public bool UpdateImage(NamespacedName key)
    {
        lock (_lock)
        {
            _images.Remove(key, out var before);
            if (cache.LoadedImages.Items.GetValueOrDefault(key)?.Metadata is not { } metadata)
            {
                return true;
            }

            _images[key] = (metadata.Uid, metadata.Generation);
            return _images[key] != before;
        }
    }

    /// <summary>Reads the inputs of a node. Returns true if they differ from those of the last call.</summary>
    public bool Update(string name)
    {
        lock (_lock)
        {
            var inputs = Read(name);
            _nodes.Remove(name, out var before);
            if (inputs is not null)
            {
                _nodes[name] = inputs;
            }

            return inputs != before;
        }
    }

    private NodeInputs? Read(string name)
    {
        if (cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name)) is not { Mirror: not null } node)
        {
            return null;
        }

        var report = reports.Of(name);
        var reply = report?.Reply;
        return new NodeInputs
        {
            Mirror = node.Mirror,
            Flavor = node.Flavor,
            Platform = node.Platform,
            Zone = node.Zone,
            IsLeaving = node.IsLeaving || exits.Includes(node),
            IsReachable = report?.IsReachable == true,
            IsReady = reply is not null && LoadNode.CanStore(reply),
            IsMirroring = reply is not null && MirrorNodes.IsMirroring(reply),
            IsReleased = reply?.Released == true,
            SandboxImage = reply?.SandboxImage,
            ListVersion = reply?.Loading?.Version,
            CannotPin = reply?.Loading?.CannotPin == true,
            Copies = reply?.Loading?.Copies,
        };
    }

    private sealed record NodeInputs
    {
        public required string Mirror { get; init; }

        public required string? Flavor { get; init; }

        public required string Platform { get; init; }

        public required string Zone { get; init; }

        public required bool IsLeaving { get; init; }

        public required bool IsReachable { get; init; }

        public required bool IsReady { get; init; }

        public required bool IsMirroring { get; init; }

        public required bool IsReleased { get; init; }

        public required string? SandboxImage { get; init; }

        public required ulong? ListVersion { get; init; }

        public required bool CannotPin { get; init; }

        /// <summary>Compared by its elements.</summary>
        public required RepeatedField<LoadedCopy>? Copies { get; init; }
    }
}
