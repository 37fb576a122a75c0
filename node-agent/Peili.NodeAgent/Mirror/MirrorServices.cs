using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs;
using Peili.NodeAgent.Mirror.Names;
using Peili.NodeAgent.Mirror.Node;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Peers;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror;

/// <summary>The mirror: everything that a pull needs. It works without any feature.</summary>
internal static class MirrorServices
{
    public static void AddMirror(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton(new RegistryPolicy(options.Registries, options.Filters));
        services.AddNode(options);
        services.AddPeers(options);
        services.AddUpstream(options);
        services.AddSingleton<ReadClientSettings>(provider => () => ClientSettingsOf(provider.GetRequiredService<NodeChecker>()));
        services.AddBlobs(options);
        services.AddNames(options);
        services.AddPullApi(options);
    }

    /// <summary>The check of the node reads containerd's configuration, which the requests to registries follow.</summary>
    private static ClientSettings ClientSettingsOf(NodeChecker checker) => checker.Report is { } report
        ? new ClientSettings(report.ContainerdVersion, report.RegistryHeaders ?? [], report.AccountHosts)
        : ClientSettings.Unknown;
}
