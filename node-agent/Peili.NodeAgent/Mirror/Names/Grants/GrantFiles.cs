using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The grants under the state path: one file for each repository, readable by root only.</summary>
internal sealed partial class GrantFiles(AgentOptions options, ILogger<GrantFiles> logger)
{
    private const string FolderName = "grants";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _folder = Path.Combine(options.StatePath, FolderName);

    /// <summary>Deletes all grants of a node that Peili leaves.</summary>
    /// <exception cref="IOException">They cannot be deleted.</exception>
    public static void DeleteAll(string statePath)
    {
        var folder = Path.Combine(statePath, FolderName);
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Reads the lists of the given repositories, and deletes all other files.</summary>
    public List<GrantList> Load(IEnumerable<string> repositories)
    {
        var wanted = repositories.ToDictionary(PathOf, StringComparer.Ordinal);
        List<GrantList> lists = [];
        string[] files = [];
        Try(_folder, () => files = Directory.Exists(_folder) ? Directory.GetFiles(_folder) : []);
        foreach (var file in files)
        {
            Try(file, () =>
            {
                if (!wanted.TryGetValue(file, out var repository) || new FileInfo(file).Length > GrantExchange.MaxLength)
                {
                    File.Delete(file);
                }
                else if (GrantList.Parser.ParseFrom(File.ReadAllBytes(file)) is var list && list.Repository == repository)
                {
                    lists.Add(list);
                }
            });
        }

        return lists;
    }

    /// <summary>Stores a list, unless the node has no state path or has been cleaned up.</summary>
    public void Write(GrantList list) => Try(PathOf(list.Repository), () =>
    {
        if (Directory.Exists(options.StatePath) && !HostsTarget.IsReleased(options.StatePath))
        {
            Directory.CreateDirectory(_folder, OwnerOnly | UnixFileMode.UserExecute);
            var stored = new GrantList(list) { ListsImages = true };
            AtomicFile.Write(PathOf(list.Repository), stored.ToByteArray(), OwnerOnly);
        }
    });

    public void Delete(string repository) => Try(PathOf(repository), () =>
    {
        if (Directory.Exists(_folder))
        {
            File.Delete(PathOf(repository));
        }
    });

    private string PathOf(string repository) =>
        Path.Combine(_folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(repository))));

    private void Try(string path, Action action)
    {
        try
        {
            action();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogUnusable(path, exception.Message);
        }
    }

    [LoggerMessage(
        EventId = 520,
        Level = LogLevel.Warning,
        Message = "Cannot use {Path}. After a restart this node has these grants only if another holder does: {Reason}")]
    private partial void LogUnusable(string path, string reason);
}
