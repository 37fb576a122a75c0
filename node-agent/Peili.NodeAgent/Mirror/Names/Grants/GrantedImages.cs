using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// The rules for grants that open single images: those that a secret has pulled, and those that were imported. They do not expire. No
/// method changes a list.
/// </summary>
internal static class GrantedImages
{
    /// <summary>Of an image in a list, in bytes.</summary>
    private const int MaxLength = 20;

    /// <summary>Returns the entry for an image, as a pull names it.</summary>
    public static GrantedImage Describe(RegistryPath path, Digest digest, DateTimeOffset now) => new()
    {
        Digest = HashOf(digest.ToString()),
        Tag = TagOf(path),
        Day = (uint)Math.Max(0, (now - DateTimeOffset.UnixEpoch).Days),
    };

    /// <summary>Returns true if an image is open to everybody, because it was imported or built on a node.</summary>
    public static bool IsImported(this GrantList list, Digest digest)
    {
        var hash = HashOf(digest.ToString());
        return list.ImagesOf(GrantKey.Import).Any(image => image.Digest == hash);
    }

    /// <summary>Returns true if the credentials of a key have pulled an image: under this tag, or under any name for a digest.</summary>
    public static bool HasPulled(this GrantList list, GrantKey key, RegistryPath path, Digest digest) =>
        list.ImagesOf(key).Any(Matching(path, digest));

    /// <summary>Returns true if some secret opens an image.</summary>
    public static bool HasCredentialsFor(this GrantList list, ContentRequest image, Digest digest) => list.HasCredentials()
        || list.Grants.Where(grant => grant.IsForSecret()).SelectMany(grant => grant.Images).Any(Matching(image.Path, digest));

    /// <summary>Returns the images that a grant opens. A revoked one opens none, until the registry accepts it again.</summary>
    public static IReadOnlyList<GrantedImage> ImagesOf(this GrantList list, GrantKey key) =>
        list.Find(key.Id) is { Revoked: false } grant ? grant.Images : [];

    /// <summary>Returns the list with one more image in a grant; the same list if that grant is missing or revoked.</summary>
    public static GrantList WithImage(this GrantList list, GrantKey key, GrantedImage image, DateTimeOffset now) =>
        list.Find(key.Id) is { Revoked: false } grant && !grant.Has(image)
            ? list.Merge(new GrantList { Grants = { grant.With([image]) } }, now)
            : list;

    /// <summary>Returns the list with an image that was imported or built on a node.</summary>
    public static GrantList WithImport(this GrantList list, GrantedImage image, DateTimeOffset now)
    {
        var withGrant = list.Find(GrantKey.Import.Id) is null ? list.WithResult(GrantKey.Import, isAccepted: true, now) : list;
        return withGrant.WithImage(GrantKey.Import, image, now);
    }

    /// <summary>Returns the list as if each secret that no registry has refused had pulled the given images.</summary>
    public static GrantList WithImagesForAll(this GrantList list, IReadOnlyList<GrantedImage> images, DateTimeOffset now)
    {
        var grants = list.Grants.Where(grant => grant.IsForSecret()).Select(grant => grant.With(images));
        return list.Merge(new GrantList { Grants = { grants } }, now);
    }

    public static bool Has(this Grant grant, GrantedImage image) =>
        grant.Images.Any(known => known.Digest == image.Digest && known.Tag == image.Tag);

    /// <summary>Returns the newest of several entries of one grant, with the images of all.</summary>
    /// <param name="entries">The entries, the newest first.</param>
    public static Grant Combine(IEnumerable<Grant> entries)
    {
        var images = entries.SelectMany(entry => entry.Images)
            .OrderByDescending(image => image.Day).ThenBy(image => image.Digest).ThenBy(image => image.Tag)
            .DistinctBy(image => (image.Digest, image.Tag));
        return entries.First().With(images);
    }

    /// <summary>
    /// Returns a list that fits into an exchange. The accounts share the room, so tokens that change often push out only each other's
    /// images. Each keeps its newest.
    /// </summary>
    public static GrantList Trim(GrantList list)
    {
        if (list.CalculateSize() <= GrantExchange.MaxLength - MaxLength)
        {
            return list;
        }

        var trimmed = list.Clone();
        var ranked = trimmed.Grants.SelectMany(grant => grant.Images.Select(image => (Grant: grant, Image: image)))
            .OrderByDescending(entry => entry.Image.Day)
            .GroupBy(entry => entry.Grant.Account).SelectMany(account => account.Index())
            .OrderBy(entry => entry.Index).Select(entry => entry.Item).ToList();
        foreach (var grant in trimmed.Grants)
        {
            grant.Images.Clear();
        }

        // The length of each grant may need one more byte, and a file has one more field.
        var room = GrantExchange.MaxLength - MaxLength - trimmed.CalculateSize() - trimmed.Grants.Count;
        foreach (var (grant, image) in ranked.Take(room / MaxLength))
        {
            grant.Images.Add(image);
        }

        return trimmed;
    }

    private static Grant With(this Grant grant, IEnumerable<GrantedImage> images)
    {
        var changed = grant.Clone();
        changed.Images.Clear();
        changed.Images.Add(images);
        return changed;
    }

    private static Func<GrantedImage, bool> Matching(RegistryPath path, Digest digest)
    {
        var hash = HashOf(digest.ToString());
        var tag = TagOf(path);
        return image => image.Digest == hash && (path.Reference.Digest is not null || image.Tag == tag);
    }

    private static uint TagOf(RegistryPath path) => path.Reference is { Digest: null, Tag: { } tag } ? (uint)HashOf(tag) : 0;

    private static ulong HashOf(string text) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
