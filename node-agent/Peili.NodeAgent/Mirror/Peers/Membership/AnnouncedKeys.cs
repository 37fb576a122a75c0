using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>What of containerd's image store the other nodes are told of: every committed blob and every tag, within <c>--registry</c> and <c>--filter</c>.</summary>
internal static class AnnouncedKeys
{
    /// <summary>The key of a digest.</summary>
    public static DirectoryKey Of(Digest digest)
    {
        Span<byte> bytes = stackalloc byte[DirectoryKey.Size];
        digest.CopyTo(bytes);
        return DirectoryKey.FromBytes(bytes);
    }

    /// <summary>The key under which what a request wants is announced.</summary>
    public static DirectoryKey Of(ContentRequest request) =>
        request.Digest is { } digest ? Of(digest) : DirectoryKey.OfName(request.QualifiedName);

    /// <summary>Returns the keys that differ between two snapshots, as far as <paramref name="policy"/> lets them out.</summary>
    public static (List<DirectoryKey> Added, List<DirectoryKey> Removed) Compare(
        ImageStoreSnapshot earlier, ImageStoreSnapshot later, RegistryPolicy policy)
    {
        List<DirectoryKey> added = [], removed = [];
        foreach (var digest in later.FindChangedBlobs(earlier))
        {
            var isAnnounced = HasBlob(later, digest);
            if (isAnnounced != HasBlob(earlier, digest))
            {
                (isAnnounced ? added : removed).Add(Of(digest));
            }
        }

        foreach (var name in later.FindChangedImages(earlier))
        {
            var isAnnounced = HasTag(later, name);
            if (isAnnounced != HasTag(earlier, name))
            {
                (isAnnounced ? added : removed).Add(DirectoryKey.OfName(name));
            }
        }

        return (added, removed);

        bool HasBlob(ImageStoreSnapshot snapshot, Digest digest) => snapshot.Contains(digest) && policy.Announces(digest, snapshot);

        bool HasTag(ImageStoreSnapshot snapshot, string name) =>
            snapshot.TryResolve(name, out var target) && ImageReference.ParseStored(name) is { Digest: null }
            && policy.Allows(name, target);
    }
}
