using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Finds names and paths that cannot work. Validation must accept them, because stored specs may have them.</summary>
internal static class IneffectiveSettings
{
    private const string ApiRoot = "v2";

    /// <summary>Returns a text for each, with the field and the correction.</summary>
    public static IEnumerable<string> Find(RegistryMirrorSpec spec) =>
    [
        .. CheckRegistries("spec.registries", spec.Registries),
        .. spec.AdditionalMirrors.SelectMany((mirror, index) => CheckMirror($"spec.additionalMirrors[{index}]", mirror)),
        .. CheckPrefixes("spec.publicImages", spec.PublicImages),
        .. CheckPrefixes("spec.upstream.nodeCredentials", spec.Upstream.NodeCredentials),
        .. CheckPrefixes("spec.upstream.reportPulls", spec.Upstream.ReportPulls),
    ];

    private static IEnumerable<string> CheckMirror(string field, AdditionalMirror mirror) =>
        [.. CheckPath(field, mirror), .. CheckRegistries($"{field}.registries", mirror.Registries)];

    private static IEnumerable<string> CheckPath(string field, AdditionalMirror mirror)
    {
        // The first two parts are the scheme and the host.
        var path = mirror.Url.Split('/', StringSplitOptions.RemoveEmptyEntries).Skip(2).ToArray();
        var overridesPath = mirror.OverridePath == true;
        if (overridesPath && path.Length == 0)
        {
            yield return $"{field}: {mirror.Url} has no path, so containerd's requests lack /v2. Add the path, or remove overridePath.";
        }
        else if (!overridesPath && path.Contains(ApiRoot) && path[^1] != ApiRoot)
        {
            yield return $"{field}: containerd appends a second /v2 to {mirror.Url}. Set overridePath: true.";
        }
    }

    /// <summary>containerd looks up a hosts file by the exact spelling in the image's name.</summary>
    private static IEnumerable<string> CheckRegistries(string field, IReadOnlyList<string> registries)
    {
        foreach (var registry in registries)
        {
            var usual = IsDockerHubAlias(registry) ? RegistryName.DockerHub : registry.ToLowerInvariant();
            if (!RegistryName.IsRecognized(registry))
            {
                yield return $"{field}: {registry} has no dot and no port, so {registry}/app is an image of docker.io. "
                    + "Write the registry's full host.";
            }
            else if (RegistryName.IsRecognized(usual) && !registries.Contains(usual))
            {
                yield return $"{field}: {registry} does not match the images of {usual}. Write {usual}, or list both.";
            }
        }
    }

    /// <summary>Agents match prefixes without regard to case, and add docker.io to those without a registry.</summary>
    private static IEnumerable<string> CheckPrefixes(string field, IReadOnlyList<string> prefixes)
    {
        foreach (var prefix in prefixes)
        {
            var registry = prefix.Split('/')[0];
            var usual = RegistryName.DockerHub + prefix[registry.Length..];
            if (IsDockerHubAlias(registry) && !RepositoryPrefix.AnyMatches(prefixes, usual))
            {
                yield return $"{field}: {prefix} does not match the images of {usual}. Write {usual}, or list both.";
            }
        }
    }

    private static bool IsDockerHubAlias(string registry) =>
        RegistryMirrorValidation.DockerHubAliases.Contains(registry, StringComparer.OrdinalIgnoreCase);
}
