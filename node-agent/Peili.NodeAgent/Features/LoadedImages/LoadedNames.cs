using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Keeps the operator's list, and fills <see cref="NamesWithoutRegistry"/> from it. The list is also on disk, because the operator may be
/// down when the agent starts.
/// </summary>
internal sealed partial class LoadedNames
{
    private readonly string _path;
    private readonly NamesWithoutRegistry _table;
    private volatile LoadList _list = new(new LoadRequest());

    public LoadedNames(AgentOptions options, NamesWithoutRegistry table, ILogger<LoadedNames> logger)
    {
        _table = table;
        _path = Path.Combine(options.StatePath, LoadListFile.Name);
        try
        {
            if (File.Exists(_path))
            {
                var stored = StoredLoadRequest.Parser.ParseFrom(File.ReadAllBytes(_path));
                Apply(new LoadList(stored.Request ?? new LoadRequest()), [.. stored.Unloaded]);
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

    public static void DeleteFile(string statePath)
    {
        if (Directory.Exists(statePath))
        {
            File.Delete(Path.Combine(statePath, LoadListFile.Name));
        }
    }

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
        _table.Set([.. list.Images.Select(image => image.ToName())]);
        Unloaded = unloaded;
        IsKnown = true;
        if (before != list)
        {
            Replaced?.Invoke(this, EventArgs.Empty);
        }
    }

    [LoggerMessage(EventId = 1500, Level = LogLevel.Warning, Message = "Cannot read the loaded names from {Path}: {Reason}")]
    private static partial void LogUnreadable(ILogger logger, string path, string reason);
}
