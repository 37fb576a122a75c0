using System.Globalization;
using Peili.AgentApi.Reports.Bootstrap;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;

namespace Peili.Kubectl.Features.Bootstrap;

/// <summary>Joins the shell files of this folder to the script for a flavor. They read their settings from variables.</summary>
/// <remarks>
/// containerd before 2.0.7 ignores the script's <c>dial_timeout</c>. If the address drops packets, each request then waits 30 s.
/// </remarks>
internal static class BootstrapScript
{
    /// <summary>Renders the script. It has no digest of the agent, so that it stays valid across upgrades.</summary>
    /// <param name="flavor">A flavor that can start from its peers.</param>
    /// <param name="spec">A valid spec without an obstacle.</param>
    /// <param name="agentImage">The image that the agents run.</param>
    public static string Render(Flavor flavor, RegistryMirrorSpec spec, string agentImage)
    {
        var (bootstrap, address) = (flavor.Bootstrap, spec.Bootstrap.Address);
        var port = address.Contains(':') ? "" : string.Create(CultureInfo.InvariantCulture, $":{spec.Bootstrap.Port}");
        var hosts = spec.Containerd.HostsPath.Length > 0 ? spec.Containerd.HostsPath : flavor.Paths.Hosts!;
        var configuration = spec.Containerd.ConfigPath.Length > 0 ? spec.Containerd.ConfigPath : flavor.Paths.Config;
        (string Name, string? Value)[] settings =
        [
            ("url", $"http://{address}{port}"),
            ("registries", string.Join(' ', BootstrapImages.Of(spec, agentImage).Select(image => image.Registry).Distinct())),
            ("hosts", hosts),
            ("more_hosts", flavor.Paths.MoreHosts ?? ""),
            .. bootstrap.Edits == BootstrapKind.Hosts ? [] : new (string, string?)[]
            {
                ("sandbox_image", BootstrapImages.ParsePinned(spec.Bootstrap.SandboxImage)?.ToString() ?? ""),
                ("config", bootstrap.Path ?? configuration),
                ("unit", bootstrap.Edits == BootstrapKind.Config ? bootstrap.Unit ?? "containerd.service" : null),
                ("registries_yaml", bootstrap.Registries),
            },
            ("entry_mark", BootstrapMarks.Entry),
            ("file_mark", BootstrapMarks.NewFile),
            ("folder_mark", BootstrapMarks.NewFolder),
        ];
        var variables = settings.Where(setting => setting.Value is not null)
            .Select(setting => $"{setting.Name}={ShellText.Quote(setting.Value!)}");
        return $"""
            #!/bin/sh
            # Lets a new node pull its first images from the cluster. From: kubectl peili bootstrap --flavor {flavor.Name}
            # {bootstrap.Text.Replace(". ", ".\n# ", StringComparison.Ordinal)}
            set -eu

            {string.Join('\n', variables)}

            {Read("common")}
            {(bootstrap.Edits == BootstrapKind.Config ? Read("toml") : "")}
            {Read(bootstrap.Edits.ToString().ToLowerInvariant())}
            """.ReplaceLineEndings("\n");
    }

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(BootstrapScript).Assembly.GetManifestResourceStream($"{name}.sh")!);
        return reader.ReadToEnd();
    }
}
