using System.Net;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>What <c>serve</c> and <c>configure</c> write into certs.d, the same for both.</summary>
internal static class HostsTarget
{
    /// <summary>A file of this name under the state path says that the node was given back, and that nothing is to be written.</summary>
    private const string Released = "released";

    /// <summary>Whether the operator has taken this node out of the mirror.</summary>
    public static bool IsReleased(string statePath) => File.Exists(MarkOf(statePath));

    /// <summary>Takes this node out of the mirror, or into it.</summary>
    /// <exception cref="IOException">The state path takes nothing.</exception>
    public static void SetReleased(string statePath, bool released)
    {
        if (!released)
        {
            File.Delete(MarkOf(statePath));
        }
        else if (!IsReleased(statePath))
        {
            Directory.CreateDirectory(statePath);
            AtomicFile.Write(MarkOf(statePath), [], UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    /// <summary>Everything that is to stand in certs.d.</summary>
    /// <param name="wishes">What was asked for.</param>
    /// <param name="registries">Those of <c>--registry</c>, by default every one.</param>
    /// <param name="agent">The agent's entry, from <see cref="Agent"/>.</param>
    /// <param name="reading">How the node's containerd reads the files.</param>
    public static HostsSettings Settings(
        HostsWishes wishes, IReadOnlyCollection<string> registries, HostEntry agent, HostsReading reading) => new()
        {
            Releases = reading.Releases,
            ReadFolders = reading.Folders,
            FurtherFolders = reading.FurtherFolders,
            IgnoredList = reading.IgnoredList,
            Registries = registries.Count > 0 || !wishes.Agent && wishes.Mirrors.Count == 0 ? registries : [HostsDirectory.Default],
            Hosts =
        [
            .. wishes.Agent ? [agent] : (HostEntry[])[],
            .. wishes.Mirrors.Select(mirror => mirror.ToEntry()),
            .. wishes.Registries?.HostsFor(registries) ?? [],
        ],
            Servers = wishes.Registries?.Servers ?? new Dictionary<string, HostEntry>(),
            ReplaceExisting = wishes.ReplaceExisting,
            Upstream = wishes.Upstream,
            PortAliases = true,
        };

    /// <summary>The settings of a node that Peili leaves.</summary>
    public static HostsSettings Nothing(HostsReading reading) =>
        new() { Registries = [], Hosts = [], ReadFolders = reading.Folders, FurtherFolders = reading.FurtherFolders };

    /// <summary>The agent's entry in a hosts file.</summary>
    /// <param name="registryAddress">The registry listener.</param>
    /// <param name="secret">What it wants of its clients; null for nothing.</param>
    /// <param name="certificate">Its certificate as PEM text; null for plain HTTP.</param>
    public static HostEntry Agent(IPEndPoint registryAddress, string? secret, string? certificate) =>
        new(EntryUrl(registryAddress, certificate))
        {
            IsAgent = true,
            Secret = secret,
            InlineCertificate = certificate,
            DialTimeout = HostEntry.AgentDialTimeout,
        };

    /// <summary>The URL of that entry.</summary>
    public static string EntryUrl(IPEndPoint registryAddress, string? certificate) =>
        $"{(certificate is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps)}://{AgentEndPoint(registryAddress)}";

    /// <summary>The registry listener by plain HTTP, as a platform's own settings name it.</summary>
    public static Uri AgentUrl(IPEndPoint registryAddress) => new($"http://{AgentEndPoint(registryAddress)}");

    /// <summary>The address at which this node's containerd reaches the registry listener.</summary>
    /// <remarks>A listener on [::] takes IPv4 too, and containerd 1 cannot read a header with an IPv6 address.</remarks>
    public static IPAddress AgentAddress(IPEndPoint registryAddress) =>
        registryAddress.Address.Equals(IPAddress.Any) || registryAddress.Address.Equals(IPAddress.IPv6Any)
            ? IPAddress.Loopback
            : registryAddress.Address;

    private static IPEndPoint AgentEndPoint(IPEndPoint registryAddress) => new(AgentAddress(registryAddress), registryAddress.Port);

    private static string MarkOf(string statePath) => Path.Combine(statePath, Released);
}
