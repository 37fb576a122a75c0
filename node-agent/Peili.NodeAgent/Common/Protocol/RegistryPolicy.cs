using System.Text.RegularExpressions;
using Peili.Containerd;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>Applies the <see cref="MirrorPolicy"/> of <c>--registry</c> and <c>--filter</c> to requests and to this node's blobs.</summary>
internal sealed class RegistryPolicy(IEnumerable<string> registries, IEnumerable<Regex> filters)
{
    private readonly MirrorPolicy _policy = new(registries, filters);

    public bool IsUnrestricted => _policy.IsUnrestricted;

    /// <summary>Checks what a request says it wants. Null when it may be answered.</summary>
    public RegistryError? Check(ContentRequest request)
    {
        if (IsUnrestricted || request.Image is not { } image || _policy.FindExclusion(image) is not { } exclusion)
        {
            return null;
        }

        return exclusion.Filter is null ? RegistryError.RegistryRefused(image.Registry) : RegistryError.Filtered();
    }

    /// <summary>
    /// Checks a local blob against the names its images have, so that asking for a digest under another name, or under none, opens nothing.
    /// A blob that several images share is served when one of them may be.
    /// </summary>
    public RegistryError? Check(ContentRequest request, Digest digest, IReadOnlyCollection<string> names)
    {
        if (IsUnrestricted || names.Any(name => Allows(name, digest)))
        {
            return null;
        }

        return names.Count == 0 && request.Registry is not null ? null : RegistryError.Filtered();
    }

    /// <summary>Whether other nodes are told of a blob: one that belongs to no image yet counts by where it was pulled from.</summary>
    public bool Announces(Digest digest, ImageStoreSnapshot snapshot) => IsUnrestricted || Offers(digest, snapshot.NamesOf(digest));

    /// <summary>Whether other nodes may have a blob that this node knows under these names. What they call it does not count.</summary>
    public bool Offers(Digest digest, IEnumerable<string> names) => IsUnrestricted || names.Any(name => Allows(name, digest));

    /// <summary>Whether an image may be mirrored under this name.</summary>
    public bool Allows(string name, Digest digest) => _policy.AllowsStored(name, digest);
}
