using Peili.Kubernetes.Models;
using Peili.Operator.Resources;

namespace Peili.Operator.Tests.Images;

/// <summary>A node of <see cref="ModelCluster"/>.</summary>
internal sealed class ModelNode(string name, string architecture = "amd64")
{
    public Node Node { get; } = new()
    {
        Metadata = new ObjectMeta { Name = name },
        Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = architecture } },
    };

    public NodeFault Fault { get; set; }

    /// <summary>What the tag stands for in the node's containerd.</summary>
    public ModelImage? Image { get; set; }

    public bool CanRun => Image?.Architectures.Contains(architecture, StringComparer.Ordinal) == true;
}
