using Peili.Containerd;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The node's files that decide containerd's way to a registry. An agent's pod has them below <see cref="Root"/>.</summary>
internal static class NodeFiles
{
    public const string Root = "/host";

    /// <summary>The node's file system, as far as this process sees it.</summary>
    public static HostRoot Node { get; } = Directory.Exists($"{Root}/etc") ? new HostRoot(Root) : HostRoot.Own;

    /// <summary>Returns where this process finds a file that hosts.toml names. containerd's own folders are mounted in place.</summary>
    /// <exception cref="IOException">Links go round in circles.</exception>
    public static string Find(string file) => Node.IsMounted && File.Exists(Node.At(file)) ? Node.At(file) : file;
}
