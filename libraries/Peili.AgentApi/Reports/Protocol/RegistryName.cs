using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Protocol;

/// <summary>The name of an upstream registry: a host, or host and port.</summary>
internal static class RegistryName
{
    private const int MaxLength = 260;

    public static bool IsValid(string registry) =>
        registry.Length <= MaxLength && HostAndPort.TryParse(HasPort(registry) ? registry : registry + ":443", out _);

    /// <summary>Removes the port, as Go's <c>URL.Hostname</c> does. containerd labels blobs with the result.</summary>
    public static string WithoutPort(string registry) =>
        registry.StartsWith('[') && registry.IndexOf(']') is > 0 and var end ? registry[1..end]
        : registry.IndexOf(':') is > 0 and var colon && colon == registry.LastIndexOf(':') ? registry[..colon]
        : registry;

    private static bool HasPort(string registry) => registry.LastIndexOf(':') > registry.LastIndexOf(']');
}
