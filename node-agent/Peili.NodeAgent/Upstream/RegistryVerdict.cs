namespace Peili.NodeAgent.Upstream;

/// <summary>The rows of <see cref="ResolutionPolicy"/>'s table.</summary>
internal enum RegistryVerdict
{
    /// <summary>The registry has the image, refuses it, or does not have it.</summary>
    Answers,

    /// <summary>The registry responds with 404 for an image that an ImageSet keeps.</summary>
    DeletedKeptImage,

    /// <summary>No client can use the registry: see <see cref="HostOutcome"/>.</summary>
    Outage,
}
