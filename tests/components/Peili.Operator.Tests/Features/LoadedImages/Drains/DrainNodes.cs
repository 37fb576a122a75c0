using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.LoadedImages.Drains;

namespace Peili.Operator.Tests.Features.LoadedImages.Drains;

/// <summary>Builds the nodes of the tests of drains.</summary>
internal static class DrainNodes
{
    public static DateTimeOffset Now { get; } = DateTimeOffset.UnixEpoch.AddDays(1);

    public static string Digest { get; } = $"sha256:{1:x64}";

    public static DrainNode Of(string name, CopyState? copy = null)
    {
        var status = new LoadingStatus();
        if (copy is { } state)
        {
            status.Copies.Add(new LoadedCopy { Digest = Digest, State = state });
        }

        var node = new Node { Metadata = new ObjectMeta { Name = name, CreationTimestamp = DateTimeOffset.UnixEpoch } };
        return new DrainNode(node, new RegistryMirror(), new AgentReport { Reply = new StatusReply { Loading = status } });
    }

    public static DrainNode Cordoned(this DrainNode node, int minutesAgo = 0)
    {
        var taint = new Taint { Key = "node.kubernetes.io/unschedulable", TimeAdded = Now.AddMinutes(-minutesAgo) };
        return node with { Node = node.Node with { Spec = new NodeSpec { Unschedulable = true, Taints = [taint] } } };
    }

    public static DrainNode With(this DrainNode node, LoadedImagesSpec spec) => node.With(new RegistryMirrorSpec { LoadedImages = spec });

    public static DrainNode With(this DrainNode node, RegistryMirrorSpec spec) =>
        node with { Mirror = new RegistryMirror { Metadata = new ObjectMeta { Name = $"of-{node.Name}" }, Spec = spec } };
}
