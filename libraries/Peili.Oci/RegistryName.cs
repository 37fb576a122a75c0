using System.Globalization;

namespace Peili.Oci;

/// <summary>The name of a registry: a host, or a host and a port. An IPv6 address has brackets.</summary>
public static class RegistryName
{
    /// <summary>The registry of names that have none.</summary>
    public const string DockerHub = "docker.io";

    private const int MaxLength = 260;

    /// <summary>Returns true if a client could connect to it.</summary>
    public static bool IsValid(string registry)
    {
        var host = SplitPort(registry, out var port);
        if (registry.Length > MaxLength)
        {
            return false;
        }

        if (port is not null && !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            return false;
        }

        if (host.StartsWith('[') && host.EndsWith(']'))
        {
            return Uri.CheckHostName(host) == UriHostNameType.IPv6;
        }

        return Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4;
    }

    /// <summary>Returns true for each name of Docker Hub, such as <c>registry-1.docker.io</c>.</summary>
    public static bool IsDockerHub(string registry) =>
        WithoutPort(registry).ToLowerInvariant() is DockerHub or "index.docker.io" or "registry-1.docker.io" or "registry.hub.docker.com";

    /// <summary>Returns true if Docker's rule takes the first part of a name for a registry, and not for a part of the repository.</summary>
    public static bool IsRecognized(string firstPart) =>
        firstPart.AsSpan().ContainsAny('.', ':') || firstPart == "localhost" || firstPart.AsSpan().ContainsAnyInRange('A', 'Z');

    /// <summary>Removes the port and the brackets, as Go's <c>URL.Hostname</c> does. containerd labels blobs with the result.</summary>
    public static string WithoutPort(string registry)
    {
        var host = SplitPort(registry, out _);
        if (host.StartsWith('[') && host.EndsWith(']'))
        {
            return host[1..^1];
        }

        // An IPv6 address without brackets has no port.
        return host.Contains(':') ? registry : host;
    }

    /// <summary>Returns the host with its brackets. The port is null if there is none.</summary>
    internal static string SplitPort(string registry, out string? port)
    {
        var colon = registry.LastIndexOf(':');
        var hasPort = colon > registry.LastIndexOf(']');
        port = hasPort ? registry[(colon + 1)..] : null;
        return hasPort ? registry[..colon] : registry;
    }
}
