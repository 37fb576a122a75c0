using System.CommandLine;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Checks;

namespace Peili.NodeAgent.Commands;

/// <summary>The look at a node and its containerd with which <c>check</c> and <c>remediate</c> begin.</summary>
internal static class NodeLook
{
    /// <summary>Adds the options that say where to look.</summary>
    public static void AddTo(Command command)
    {
        foreach (var option in new Option[]
        {
            NodeOptions.Flavor, NodeOptions.HostRoot, NodeOptions.ContainerdSocket, NodeOptions.ContainerdConfig, NodeOptions.ContainerdVersion,
            CommonOptions.HostsDirectory, CommonOptions.StatePath, CommonOptions.RegistryAddress,
        })
        {
            command.Options.Add(option);
        }
    }

    /// <summary>The node that the options name; what they leave open is the flavor's.</summary>
    public static async Task<NodeUnderCheck> LookAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var flavors = FlavorCatalog.BuiltIn;
        var (host, flavor) = NodeOptions.Bind(parsed, flavors);
        var unknown = flavors.Unknown.Paths;

        // The operator passes the path with the host root before it.
        var statePath = host.HostPath(parsed.GetRequiredValue(CommonOptions.StatePath));
        var written = parsed.GetValue(CommonOptions.HostsDirectory) ?? HostsDirectory.Recorded(host.At(statePath));
        var node = new NodeUnderCheck
        {
            Host = host,
            Flavor = flavor,
            Release = parsed.GetValue(NodeOptions.ContainerdVersion),
            SocketPath = parsed.GetValue(NodeOptions.ContainerdSocket) ?? flavor.Paths.Socket ?? unknown.Socket!,
            NamedConfigFile = parsed.GetValue(NodeOptions.ContainerdConfig),
            WritesHosts = written is not null,
            HostsDirectory = written ?? flavor.Paths.Hosts ?? unknown.Hosts!,
            StatePath = statePath,
            KeepsLayers = parsed.GetValue(LayerArguments.Mode)?.Value != false,
            Agent = HostsTarget.AgentUrl(parsed.GetRequiredValue(CommonOptions.RegistryAddress)),
        };
        return await node.AskedAsync(cancellationToken);
    }
}
