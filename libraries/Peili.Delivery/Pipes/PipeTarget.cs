using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Delivery.Pipes;

/// <summary>The place of a pipe pod.</summary>
/// <param name="Namespace">The installation's namespace.</param>
/// <param name="Owner">The program that creates the pod. Each program deletes its own leftovers.</param>
/// <param name="Node">The node.</param>
/// <param name="Socket">The path of containerd's socket on the node.</param>
internal sealed record PipeTarget(string Namespace, string Owner, Node Node, string Socket)
{
    /// <summary>The settings of the node's agent. Admission policies may require its labels and annotations of every pod.</summary>
    public AgentSpec Agent { get; init; } = new();

    /// <summary>The probable names of the node's sandbox image, the best first.</summary>
    public IReadOnlyList<string> SandboxImages { get; init; } = [];

    /// <summary>True if the owner may list the pods of kube-system, whose images a pipe pod can use too. The operator may not.</summary>
    public bool MayListSystemPods { get; init; }

    /// <summary>Takes the socket and the agent's settings from the node's RegistryMirror, and the default socket from its flavor.</summary>
    public static PipeTarget Of(string inNamespace, string owner, Node node, RegistryMirrorSpec? mirror, FlavorCatalog flavors)
    {
        var socket = mirror?.Containerd.SocketPath is { Length: > 0 } path ? path : flavors.Detect(node.Facts).Paths.Socket;
        return new PipeTarget(inNamespace, owner, node, socket ?? flavors.Unknown.Paths.Socket!) { Agent = mirror?.Agent ?? new() };
    }
}
