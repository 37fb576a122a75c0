using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>
/// What makes unpacking slow, which often takes longer than the transfer. It keeps no node from mirroring, so all findings are notes.
/// The costs are those that <c>make bench ARGS="large --only unpack"</c> measures.
/// </summary>
internal static class UnpackChecks
{
    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node, EffectiveConfiguration configuration) =>
        new[] { Concurrency(node, configuration), Gzip(node, configuration.Release) }.OfType<NodeFinding>();

    private static NodeFinding? Concurrency(NodeUnderCheck node, EffectiveConfiguration configuration)
    {
        const string InTurn = "max_concurrent_unpacks is not above 1, so layers are unpacked one at a time. Over a fast link, an image of many layers can take almost twice as long to pull";
        var setting = configuration.ConcurrentUnpacks;
        var note = new NodeFinding(Finding.UnpackingInTurn, FindingSeverity.Information, InTurn, setting.Source?.ToString() ?? node.ConfigFile);
        if (ParallelUnpacking.WhyIgnored(configuration.Release, configuration.Images) is { } reason)
        {
            return setting.Value > 1 ? note with { Message = $"layers are unpacked one at a time: {reason}" } : null;
        }

        var when = configuration.Images.DiscardUnpackedLayers.Value ? "once discard_unpacked_layers is false, and " : "";
        return (setting.Value, ParallelUnpacking.Defect(configuration.Release, configuration.Images)) switch
        {
            ( <= 1, _) when configuration.Images.DiscardUnpackedLayers.Value => null, // A higher number would have no effect.
            ( <= 1, null) => node.WithStep(note, configuration.RootVersion),
            ( <= 1, var defect) => note with { Remedy = $"Update containerd before you raise it: {defect}." },
            (_, { } defect) => node.WithStep(note with { Reason = Finding.UnpackingUnsafe, Message = when + defect }, configuration.RootVersion),
            _ => null,
        };
    }

    private static NodeFinding? Gzip(NodeUnderCheck node, ReleaseNumber release)
    {
        if (node.Startup is not { Environment: { } environment } startup || SearchPath.Of(node.Host, startup) is not { } path)
        {
            return null;
        }

        var programs = GzipProgram.Of(release);
        if (programs.Any(program => !program.IsDisabledBy(environment) && path.Has(program.Name)))
        {
            return null;
        }

        var causes = programs.Select(program => program.IsDisabledBy(environment) ? $"{program.Switch} disables {program.Name}" : $"{program.Name} is not on its PATH");
        var message = $"containerd decompresses gzip layers by itself, because {string.Join(" and ", causes)}. Over a fast link, a pull can take up to twice as long";
        return node.WithStep(new NodeFinding(Finding.SlowGzip, FindingSeverity.Information, message, $"PATH={path}"), configVersion: 0);
    }
}
