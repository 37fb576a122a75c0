using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Cluster.Resources;

/// <summary>The kinds of Kubernetes' own that the operator reads or writes.</summary>
internal static class Kinds
{
    public static ResourceKind<Node> Node { get; } = ResourceKinds.Of(OperatorJson.Default.Node);

    public static ResourceKind<Pod> Pod { get; } = ResourceKinds.Of(OperatorJson.Default.Pod);

    public static ResourceKind<DaemonSet> DaemonSet { get; } = ResourceKinds.Of(OperatorJson.Default.DaemonSet);

    public static ResourceKind<Secret> Secret { get; } = ResourceKinds.Of(OperatorJson.Default.Secret);

    /// <summary>Secrets whose content is nobody's business here.</summary>
    public static ResourceKind<ApiObject> AnySecret { get; } = ResourceKinds.Any("", "v1", "secrets", "Secret", isNamespaced: true);

    public static ResourceKind<ApiObject> ConfigMap { get; } = ResourceKinds.Any("", "v1", "configmaps", "ConfigMap", isNamespaced: true);

    public static ResourceKind<ApiObject> Service { get; } = ResourceKinds.Any("", "v1", "services", "Service", isNamespaced: true);

    public static ResourceKind<ApiObject> ServiceAccount { get; } =
        ResourceKinds.Any("", "v1", "serviceaccounts", "ServiceAccount", isNamespaced: true);

    /// <summary>Events as Kubernetes' own controllers write them.</summary>
    public static ResourceKind<ApiObject> CoreEvent { get; } = ResourceKinds.Any("", "v1", "events", "Event", isNamespaced: true);

    public static ResourceKind<ApiObject> Namespace { get; } = ResourceKinds.Any("", "v1", "namespaces", "Namespace", isNamespaced: false);
}
