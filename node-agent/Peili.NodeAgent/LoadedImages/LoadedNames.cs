using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.LoadedImages;

/// <summary>Resolves loaded names. The list is kept on disk, because the operator may be down when the agent starts.</summary>
internal sealed partial class LoadedNames
{
    private const string FileName = "loaded-images.pb";

    private readonly string _path;
    private volatile LoadList _list = new(new LoadRequest());

    public LoadedNames(AgentOptions options, ILogger<LoadedNames> logger)
    {
        _path = Path.Combine(options.StatePath, FileName);
        try
        {
            if (File.Exists(_path))
            {
                var stored = StoredLoadRequest.Parser.ParseFrom(File.ReadAllBytes(_path));
                _list = new LoadList(stored.Request ?? new LoadRequest());
                Unloaded = [.. stored.Unloaded];
                IsKnown = true;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            LogUnreadable(logger, _path, failure.Message);
        }
    }

    /// <summary>Raised after the list has changed.</summary>
    public event EventHandler? Replaced;

    public LoadList List => _list;

    /// <summary>False until there is a list. An absent list is no reason to remove a pin.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>Names of earlier lists whose tags may still exist on this node.</summary>
    public IReadOnlyList<LoadEntry> Unloaded { get; private set; } = [];

    /// <summary>Returns true for the default domain of loaded images, and for that of their pins.</summary>
    public static bool IsOwnDomain(string? registry) => registry is "local.peili.invalid" or "peili.invalid";

    public static void DeleteFile(string statePath)
    {
        if (Directory.Exists(statePath))
        {
            File.Delete(Path.Combine(statePath, FileName));
        }
    }

    /// <summary>Returns the digest of a loaded tag; null for every other request.</summary>
    public Digest? Resolve(ContentRequest request) => request.Digest is null ? Find(request)?.Digest : null;

    /// <summary>Returns true for a loaded tag, and for a manifest of a loaded image in its repository.</summary>
    public bool Contains(ContentRequest request) => Find(request) is not null;

    /// <summary>Returns true if a name in the request's repository is loaded. A request for a blob names no image.</summary>
    public bool HasRepository(ContentRequest request) =>
        _list.Resolved is { Count: > 0 } names && names.Contains(request.QualifiedRepository);

    /// <summary>Returns true if a registry has loaded names, and none of these names needs it.</summary>
    /// <remarks>Any digest in a loaded repository counts, because containerd keeps the earlier digests of a tag.</remarks>
    public bool AreAllLoaded(IEnumerable<string> names, string registry) =>
        _list.Images.Any(image => image.Reference.Registry == registry)
        && names.Select(ContentRequest.Parse).Where(name => name?.Registry == registry)
            .All(name => name!.Digest is null ? Contains(name) : HasRepository(name));

    /// <summary>Returns true if no registry may be asked or probed for this.</summary>
    public bool HasNoRegistry(ContentRequest request) =>
        request.Registry is { } registry && (IsOwnDomain(registry) || _list.InvalidDomains.Contains(registry) || Contains(request));

    /// <summary>Stores a list, and then applies it. Callers take turns.</summary>
    /// <exception cref="IOException">It cannot be stored.</exception>
    public void Set(LoadList list, IReadOnlyList<LoadEntry> unloaded)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        var stored = new StoredLoadRequest { Request = list.Request, Unloaded = { unloaded } };
        AtomicFile.Write(_path, stored.ToByteArray(), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Apply(list, unloaded);
    }

    /// <summary>Forgets all names, and leaves no file.</summary>
    public void Clear()
    {
        DeleteFile(Path.GetDirectoryName(_path)!);
        Apply(new LoadList(new LoadRequest()), []);
    }

    private void Apply(LoadList list, IReadOnlyList<LoadEntry> unloaded)
    {
        var before = _list;
        _list = list;
        Unloaded = unloaded;
        IsKnown = true;
        if (before != list)
        {
            Replaced?.Invoke(this, EventArgs.Empty);
        }
    }

    private LoadedImage? Find(ContentRequest request)
    {
        var resolved = _list.Resolved;
        if (resolved.Count == 0)
        {
            return null;
        }

        return resolved[request.QualifiedRepository].FirstOrDefault(image => request.Digest is { } digest
            ? image.Manifests.Contains(digest)
            : image.Reference.Tag == request.Path.Reference.Tag);
    }

    [LoggerMessage(EventId = 1500, Level = LogLevel.Warning, Message = "Cannot read the loaded names from {Path}: {Reason}")]
    private static partial void LogUnreadable(ILogger logger, string path, string reason);
}
