namespace Peili.Containerd.Tests.Hosts;

/// <summary>What Spegel 0.7 does to certs.d with its default values: at each start of its pod, and in its removal hook.</summary>
internal sealed class SpegelStandIn(CertsDirectory certs)
{
    public const string Mirror = "http://10.0.0.1:30020";

    private const string HostsFile = $"[host.'{Mirror}']\ncapabilities = ['pull', 'resolve']\ndial_timeout = '200ms'";

    private readonly DirectoryInfo _certs = new(certs.Path);
    private readonly string _backup = certs.File("_backup");

    /// <summary>Only the first start saves what is there. A later one deletes it.</summary>
    public void Start()
    {
        if (!Directory.Exists(_backup))
        {
            var entries = _certs.GetFileSystemInfos();
            Directory.CreateDirectory(_backup);
            MoveAll(entries, _backup);
        }

        DeleteAllButBackup();
        certs.Write("_default/hosts.toml", HostsFile);
    }

    public void RunRemovalHook()
    {
        if (!Directory.Exists(_backup))
        {
            return;
        }

        DeleteAllButBackup();
        MoveAll(new DirectoryInfo(_backup).GetFileSystemInfos(), _certs.FullName);
        Directory.Delete(_backup);
    }

    private static void MoveAll(FileSystemInfo[] entries, string folder)
    {
        foreach (var entry in entries)
        {
            // This renames files too.
            Directory.Move(entry.FullName, Path.Combine(folder, entry.Name));
        }
    }

    private void DeleteAllButBackup()
    {
        Array.ForEach(_certs.GetFiles(), file => file.Delete());
        foreach (var folder in _certs.GetDirectories().Where(folder => folder.FullName != _backup))
        {
            folder.Delete(recursive: true);
        }
    }
}
