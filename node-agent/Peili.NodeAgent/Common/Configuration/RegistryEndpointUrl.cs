using System.Net;
using System.Text.RegularExpressions;
using Peili.AgentApi.Arguments;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>An endpoint of registries.yaml, read as k3s reads it, by Go's rules for URLs: the scheme may be missing, and a path other than /v2 is used as it is.</summary>
/// <param name="Registry">The host it is configured under.</param>
/// <param name="Url">As it stands in hosts.toml, without what containerd ignores there: user, password, query and fragment.</param>
/// <param name="OverridePath">Whether the path is used as it is.</param>
internal sealed partial record RegistryEndpointUrl(string Registry, string Url, bool OverridePath)
{
    /// <summary>Docker Hub's registry, known as docker.io.</summary>
    public const string DockerServer = "registry-1.docker.io";

    private const string DockerHub = "docker.io";
    private const string DefaultPath = "/v2";

    /// <summary>Reads an endpoint, or the name of a registry; null when it is none.</summary>
    public static RegistryEndpointUrl? Parse(string endpoint)
    {
        var parts = Parts().Match(endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"//{endpoint}");
        var host = parts.Groups["host"].Value;
        var scheme = parts.Groups["scheme"] is { Success: true, Value: var given } ? given.ToLowerInvariant() : DefaultScheme(host);
        if (!RegistryName.IsValid(host) || scheme is not ("http" or "https"))
        {
            return null;
        }

        var path = parts.Groups["path"].Value.Replace(" ", "%20", StringComparison.Ordinal);
        var server = host == DockerHub ? DockerServer : host;
        var isDefault = path is "" or "/" or DefaultPath;
        return new RegistryEndpointUrl(server == DockerServer ? DockerHub : host, $"{scheme}://{server}{(isDefault ? DefaultPath : path)}", !isDefault);
    }

    /// <summary>A port of this machine speaks HTTP unless it is HTTPS' own.</summary>
    private static string DefaultScheme(string host) =>
        HostAndPort.TryParse(host, out var address) && address.Port != 443
        && (address.Host == "localhost" || (IPAddress.TryParse(address.Host, out var ip) && IPAddress.IsLoopback(ip)))
            ? "http"
            : "https";

    [GeneratedRegex(@"^((?<scheme>[a-zA-Z][a-zA-Z0-9+.\-]*):)?//([a-zA-Z0-9\-._:~!$&'()*+,;=%@]*@)?(?<host>[^/?#@\x00-\x20\x7f]*?):?(?<path>/([^?#%\x00-\x1f\x7f]|%[0-9a-fA-F]{2})*)?([?#][^\x00-\x1f\x7f]*)?$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Parts();
}
