using System.CommandLine;
using System.CommandLine.Parsing;
using Peili.AgentApi.Arguments;
using Peili.Containerd;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Commands;

/// <summary>Options of what is written into certs.d.</summary>
internal static class HostsOptions
{
    public static Option<MirrorSettings[]> Mirrors { get; } = new("--mirror")
    {
        Description = "Additional mirror, tried after the agent and before existing hosts (repeatable). containerd appends /v2 to the URL. In the --config file, "
            + "an item can also be a mapping with the keys url, ca, client-cert, client-key (paths on the host), ca-pem, headers, skip-verify, override-path (do not append /v2), and registries (limit the mirror to these).",
        HelpName = "URL",
        CustomParser = result => [.. result.Tokens.Select(token => ParseMirror(result, token.Value)).OfType<MirrorSettings>()],
    };

    public static Option<string?> RegistriesYaml { get; } = new("--registries-yaml")
    {
        Description = "registries.yaml of k3s or RKE2. Its endpoints are tried after the agent. Its credentials are ignored, because k3s passes them to containerd itself.",
        HelpName = "FILE",
    };

    public static Option<bool> KeepConfigured { get; } = new("--keep-configured")
    {
        Description = "Keep what `configure --no-agent` wrote, and restore it where an agent has replaced it.",
    };

    public static Option<bool> NoAgent { get; } = new("--no-agent")
    {
        Description = "Write only the hosts of --mirror and --registries-yaml, for a node that has no agent yet.",
    };

    public static Option<bool> ReplaceExisting { get; } = new("--replace-existing")
    {
        Description = "Disable existing hosts instead of keeping them after the agent. `cleanup` restores them.",
    };

    public static Option<bool> NoUpstream { get; } = new("--no-upstream")
    {
        Description = "Disable the fallback to the upstream registry (air gap). Pulls of images that no mirror has fail.",
    };

    public static Option<bool> DryRun { get; } = new("--dry-run")
    {
        Description = "Print the changes as a unified diff (for patch -d / -p1) without applying them. Secrets are masked as ***.",
    };

    /// <summary>Reads the options that <c>serve</c> and <c>configure</c> share.</summary>
    /// <exception cref="UsageException">registries.yaml cannot be used.</exception>
    public static HostsWishes Bind(ParseResult parsed, HostRoot root) => new()
    {
        Mirrors = parsed.GetValue(Mirrors) ?? [],
        ReplaceExisting = parsed.GetValue(ReplaceExisting),
        Upstream = !parsed.GetValue(NoUpstream),
        Registries = parsed.GetValue(RegistriesYaml) is { } path ? ReadRegistries(root.At(path)) : null,
    };

    private static RegistriesFile ReadRegistries(string path)
    {
        var registries = RegistriesFile.Read(path);
        foreach (var warning in registries.Warnings)
        {
            Console.Error.WriteLine($"peili-agent: warning: {warning}");
        }

        return registries;
    }

    private static MirrorSettings? ParseMirror(ArgumentResult result, string text)
    {
        if ((text.StartsWith('{') ? MirrorSettings.FromJson(text) : MirrorSettings.IsUrl(text) ? new MirrorSettings(text) : null) is { } mirror)
        {
            return mirror;
        }

        result.AddError($"--mirror must be an http:// or https:// URL, not \"{text}\"");
        return null;
    }
}
