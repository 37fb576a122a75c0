using System.Text.RegularExpressions;
using Peili.AgentApi.Arguments;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>What registries.yaml says of a registry under <c>mirrors</c>.</summary>
/// <param name="Endpoints">Where else its images are, in this order.</param>
/// <param name="Rewrites">How they are called there: patterns and what takes their place.</param>
internal sealed partial record RegistryMirrorYaml(IReadOnlyList<RegistryEndpointUrl> Endpoints, IReadOnlyDictionary<string, string> Rewrites)
{
    /// <summary>Reads it.</summary>
    /// <exception cref="UsageException">It is wrong.</exception>
    public static RegistryMirrorYaml Read(GoYaml yaml, GoYamlNode node, List<string> warnings)
    {
        IReadOnlyList<RegistryEndpointUrl> endpoints = [];
        var rewrites = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (field, value) in yaml.Mapping(node))
        {
            switch (yaml.Text(field))
            {
                case "endpoint":
                    endpoints = [.. GoYaml.List(value).Select(endpoint => ReadEndpoint(yaml, endpoint, warnings)).OfType<RegistryEndpointUrl>()];
                    break;
                case "rewrite":
                    foreach (var (pattern, replacement) in yaml.Mapping(value))
                    {
                        rewrites[yaml.Text(pattern) ?? string.Empty] = yaml.Text(replacement) ?? string.Empty;
                    }

                    break;
                default:
                    warnings.Add($"{yaml.PlaceOf(field)}: k3s ignores the unknown key {field.Text} under mirrors");
                    break;
            }
        }

        return new RegistryMirrorYaml(endpoints, rewrites);
    }

    /// <summary>k3s leaves out what is no address, such as what a template was to fill in.</summary>
    private static RegistryEndpointUrl? ReadEndpoint(GoYaml yaml, GoYamlNode node, List<string> warnings)
    {
        var endpoint = yaml.Text(node) ?? string.Empty;
        var shown = Credentials().Replace(endpoint, string.Empty);
        if (RegistryEndpointUrl.Parse(endpoint) is { } url)
        {
            if (shown != endpoint)
            {
                warnings.Add($"{yaml.PlaceOf(node)}: containerd does not send the user and password in the URL of {shown}, so they are left out. Set auth under configs instead");
            }

            return url;
        }

        if (endpoint.Contains("://", StringComparison.Ordinal) && !endpoint.StartsWith("http", StringComparison.OrdinalIgnoreCase))
        {
            throw yaml.Wrong(node, $"endpoint must be a URL, or host, host:port, host/path, not \"{shown}\"");
        }

        warnings.Add($"{yaml.PlaceOf(node)}: \"{shown}\" is no URL, nor host, host:port or host/path: it is ignored, as by k3s");
        return null;
    }

    [GeneratedRegex("(?<=^|//)[^/?#]*@", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Credentials();
}
