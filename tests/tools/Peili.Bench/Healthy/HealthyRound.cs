using Peili.LocalCluster.Images;

namespace Peili.Bench.Healthy;

/// <summary>The images of one round, and the seconds that their pulls took.</summary>
internal sealed class HealthyRound(List<PushedImage> heldImages, List<PushedImage> coldImages)
{
    /// <summary>Images that the holder has.</summary>
    public List<PushedImage> HeldImages => heldImages;

    /// <summary>Images that no node has.</summary>
    public List<PushedImage> ColdImages => coldImages;

    /// <summary>With an agent, for images that a peer has.</summary>
    public double Peer { get; set; }

    /// <summary>With an agent, for images that no node has.</summary>
    public double Cold { get; set; }

    /// <summary>With an agent, for images that the node has, as with <c>imagePullPolicy: Always</c>.</summary>
    public double Always { get; set; }

    /// <summary>Without an agent, for new images. This is the control of both <see cref="Peer"/> and <see cref="Cold"/>.</summary>
    public double Control { get; set; }

    /// <summary>Without an agent, for images that the node has.</summary>
    public double ControlAlways { get; set; }
}
