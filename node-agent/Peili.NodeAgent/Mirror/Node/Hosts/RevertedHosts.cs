using System.Text;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Stores the revision of the hosts files that broke pulls, so that a restarted agent does not write it again.</summary>
internal sealed class RevertedHosts(string statePath)
{
    private readonly string _file = Path.Combine(statePath, "hosts-reverted");

    /// <summary>The message for the status and the log.</summary>
    public string Reason =>
        "With Peili's hosts files, containerd did not fall back to the registry after a miss, so the agent restored the original files. "
        + $"Pulls go upstream. The agent retries when its settings or containerd's version change, or {_file} is deleted.";

    public bool Exists => File.Exists(_file);

    public bool Contains(HostsRevision revision) => Exists && File.ReadAllText(_file) == revision.Fingerprint;

    public void Save(HostsRevision revision) =>
        AtomicFile.Write(_file, Encoding.UTF8.GetBytes(revision.Fingerprint), UnixFileMode.UserRead | UnixFileMode.UserWrite);

    public void Clear()
    {
        if (Exists)
        {
            File.Delete(_file);
        }
    }
}
