using Peili.Kubernetes.Configuration;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Crds.Tests.Support;

/// <summary>Clients of the servers.</summary>
internal static class Connections
{
    public static ServerClient Connect(this ControlPlane server) => new(ClusterConfiguration.Build(KubeConfig.Load(server.KubeConfig)));
}
