using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Creates the bounded list of <see cref="UpstreamReport"/>s for a status.</summary>
internal static class UpstreamReports
{
    /// <summary>The operator holds these for each of thousands of nodes.</summary>
    private const int MaxRegistries = 16;
    private const int MaxMessage = 512;

    /// <summary>The registries that are down first, then by name.</summary>
    public static IReadOnlyList<UpstreamReport> Of(IEnumerable<RegistryStatus> registries) =>
    [
        .. registries.OrderBy(registry => registry.IsUp).ThenBy(registry => registry.Registry, StringComparer.Ordinal).Take(MaxRegistries)
            .Select(registry => registry.IsUp
                ? new UpstreamReport(registry.Registry, true, registry.Since, "", "")
                : new UpstreamReport(registry.Registry, false, registry.Since, registry.Reason ?? "", Shorten(registry.Message ?? ""))),
    ];

    /// <summary>Keeps the end: containerd's errors begin with the image's name, several times, and end with the cause.</summary>
    private static string Shorten(string message) => message.Length <= MaxMessage ? message : $"...{message[^(MaxMessage - 3)..]}";
}
