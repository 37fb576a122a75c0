using System.Text.Json;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>
/// Finds the manifests of this node that name a subject, such as signatures and SBOMs. It reads the small JSON blobs of the content store when somebody asks for
/// referrers, and each of them once.
/// </summary>
internal sealed partial class ReferrerIndex(ImageStoreWatcher watcher, RegistryPolicy policy, ILogger<ReferrerIndex> logger)
{
    private const int MaxDepth = 64;

    private readonly Lock _lock = new();
    private readonly HashSet<Digest> _read = [];
    private readonly Dictionary<Digest, Dictionary<Digest, Referrer>> _subjects = [];

    /// <summary>The manifests that refer to a digest and may be mirrored.</summary>
    public IReadOnlyList<Referrer> Find(Digest subject)
    {
        if (watcher is not { Current: { } snapshot, ContentStore: { } store })
        {
            return [];
        }

        lock (_lock)
        {
            if (_read.Count > (2 * snapshot.Digests.Count) + 1024)
            {
                // Most of what was read is gone.
                _read.Clear();
                _subjects.Clear();
            }

            foreach (var digest in snapshot.Digests)
            {
                if (snapshot.TryGetSize(digest, out var size) && size <= Manifest.MaxLength && !_read.Contains(digest) && TryRead(store, digest))
                {
                    _read.Add(digest);
                }
            }

            return _subjects.TryGetValue(subject, out var found)
                ? [.. found.Where(referrer => snapshot.Contains(referrer.Key) && policy.Offers(referrer.Key, snapshot.NamesOf(referrer.Key))).Select(referrer => referrer.Value)]
                : [];
        }
    }

    private bool TryRead(ContentStore store, Digest digest)
    {
        try
        {
            if (!IsJson(store, digest))
            {
                return true;
            }

            if (store.TryReadBlob(digest, Manifest.MaxLength) is not { } json)
            {
                return false;
            }

            if (Read(json, digest) is var (subject, referrer))
            {
                (_subjects.TryGetValue(subject, out var others) ? others : _subjects[subject] = [])[digest] = referrer;
            }

            return true;
        }
        catch (IOException exception)
        {
            LogUnreadable(digest, exception.Message);
            return false;
        }
    }

    /// <summary>Whether a blob begins like a JSON object. Most small blobs are compressed layers.</summary>
    private static bool IsJson(ContentStore store, Digest digest)
    {
        using var file = store.TryOpenBlob(digest);
        Span<byte> first = stackalloc byte[16];
        var length = file is null ? 0 : RandomAccess.Read(file.Handle, first, 0);
        return first[..length].TrimStart(" \t\r\n"u8) is [(byte)'{', ..];
    }

    private static (Digest Subject, Referrer Referrer)? Read(byte[] json, Digest digest)
    {
        if (Manifest.DetectMediaType(json) is not { } mediaType)
        {
            return null;
        }

        using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth });
        var root = document.RootElement;
        if (Text(Member(root, "subject"), "digest") is not { } text || !Digest.TryParse(text, out var subject))
        {
            return null;
        }

        var annotations = Member(root, "annotations") is { ValueKind: JsonValueKind.Object } all
            ? all.EnumerateObject().Where(one => one.Value.ValueKind == JsonValueKind.String).DistinctBy(one => one.Name).ToDictionary(one => one.Name, one => one.Value.GetString()!)
            : null;
        return (subject, new Referrer(mediaType, digest.ToString(), json.Length, Text(root, "artifactType") ?? Text(Member(root, "config"), "mediaType"), annotations));
    }

    private static JsonElement Member(JsonElement json, string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    private static string? Text(JsonElement json, string name) => Member(json, name) is { ValueKind: JsonValueKind.String } text && text.GetString() is { Length: > 0 } value ? value : null;

    [LoggerMessage(EventId = 402, Level = LogLevel.Warning, Message = "Cannot read the subject of manifest {Digest}: {Reason}")]
    private partial void LogUnreadable(Digest digest, string reason);
}
