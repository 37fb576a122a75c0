using System.Text;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>Names the containerd that has Peili's labels or leases, so that <c>cleanup</c> finds it by the state path alone.</summary>
/// <param name="Socket">The host's path of its socket.</param>
/// <param name="Namespace">The namespace of the labelled manifests.</param>
internal sealed record LabelRecord(string Socket, string Namespace)
{
    /// <summary>Reads the record; null if no agent has set labels since the last cleanup.</summary>
    public static LabelRecord? Read(string statePath) =>
        File.Exists(FileOf(statePath)) && File.ReadAllLines(FileOf(statePath)) is [var socket, var name] ? new(socket, name) : null;

    public static void Delete(string statePath)
    {
        if (File.Exists(FileOf(statePath)))
        {
            File.Delete(FileOf(statePath));
        }
    }

    /// <summary>Writes the record, unless it is there.</summary>
    public void Save(string statePath)
    {
        if (Read(statePath) != this)
        {
            Directory.CreateDirectory(statePath);
            var text = Encoding.UTF8.GetBytes($"{Socket}\n{Namespace}\n");
            AtomicFile.Write(FileOf(statePath), text, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    private static string FileOf(string statePath) => Path.Combine(statePath, "kept-layers");
}
