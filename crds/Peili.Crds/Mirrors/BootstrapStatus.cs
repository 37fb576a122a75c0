using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>The images that agents serve to new nodes.</summary>
public sealed record BootstrapStatus
{
    /// <summary>
    /// Image of the agents with its digest, under the name that admission gives their pods. Empty until a pod has pulled it. At most 512
    /// characters.
    /// </summary>
    [Length(512)]
    public string AgentImage { get; init => field = Bounded.Text(value, 512); } = "";

    /// <summary>
    /// spec.bootstrap.sandboxImage, or else the sandbox image that most nodes used when the address was set. Empty if they have a local
    /// one, or one that is not mirrored. At most 512 characters.
    /// </summary>
    [Length(512)]
    public string SandboxImage { get; init => field = Bounded.Text(value, 512); } = "";

    /// <summary>Whether agents have confirmed that they hold all layers of these images, for each architecture of the nodes.</summary>
    public bool Complete { get; init; }

    /// <summary>Why no node has all layers of an image, with the remedy. Empty if one has, or still may. At most 2048 characters.</summary>
    [Length(2048)]
    public string Message { get; init => field = Bounded.Text(value, 2048); } = "";
}
