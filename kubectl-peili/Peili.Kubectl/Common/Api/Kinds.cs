using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Api;

/// <summary>The kinds of Kubernetes' own that are read here. Secrets are not among them.</summary>
internal static class Kinds
{
    public static ResourceKind<Pod> Pod { get; } = ResourceKinds.Of(PluginJson.Default.Pod);

    public static ResourceKind<Deployment> Deployment { get; } = ResourceKinds.Of(PluginJson.Default.Deployment);
}
