using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Oci;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>A node of <see cref="ModelCluster"/>.</summary>
internal sealed class ModelNode(string name, string architecture = "amd64", string zone = "")
{
    public Node Node { get; init; } = new()
    {
        Metadata = new ObjectMeta
        {
            Name = name,
            Labels = new Dictionary<string, string> { [Node.MirrorLabel] = "default", ["topology.kubernetes.io/zone"] = zone },
        },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };

    public NodeFault Fault { get; set; }

    /// <summary>What its copies lack of the other entries for its platform.</summary>
    public EntryGap Gap { get; set; }

    /// <summary>The state of the layers of every image that it can run.</summary>
    public LayerState Layers { get; set; }

    /// <summary>False for an agent that is down, or too old, when a pull moves a tag to another platform.</summary>
    public bool MovesTagsBack { get; set; }

    public string ForeignDigest { get; set; } = "";

    /// <summary>The reason why it may pin nothing.</summary>
    public string? PinObstacle { get; set; }

    /// <summary>The reason why it refuses each pin that it is asked for.</summary>
    public string? PinRefusal { get; set; }

    public ModelStaging Staging { get; set; }

    public uint StagingProgress { get; set; }

    /// <summary>What each name stands for in the node's containerd.</summary>
    public Dictionary<string, ModelImage?> Images { get; } = [];

    /// <summary>The references that its agent was asked to stage.</summary>
    public Dictionary<string, StagingState> Staged { get; set; } = [];

    /// <summary>What <see cref="ModelCluster.Tag"/> stands for.</summary>
    public ModelImage? Image
    {
        get => Images.GetValueOrDefault(ModelCluster.Tag);
        set => Images[ModelCluster.Tag] = value;
    }

    public bool CanRun => Runs(ModelCluster.Tag);

    public bool Runs(string image) => Images.GetValueOrDefault(image)?.Architectures.Contains(architecture, StringComparer.Ordinal) == true;

    public bool HasStaged(string image) =>
        Staged.Any(staged => staged.Key.StartsWith($"{image}@", StringComparison.Ordinal) && staged.Value == StagingState.Staged);
}
