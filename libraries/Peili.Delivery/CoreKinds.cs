using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Delivery;

/// <summary>The kinds that a delivery reads and writes. The raw ones keep all fields.</summary>
internal static class CoreKinds
{
    public static ResourceKind<Pod> Pod { get; } = ResourceKinds.Of(DeliveryJson.Default.Pod);

    public static ResourceKind<Node> Node { get; } = ResourceKinds.Of(DeliveryJson.Default.Node);

    public static ResourceKind<ApiObject> RawPod { get; } = ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true);

    public static ResourceKind<ApiObject> RawNode { get; } = ResourceKinds.Any("", "v1", "nodes", "Node", isNamespaced: false);

    public static ResourceKind<ApiObject> ConfigMap { get; } = ResourceKinds.Any("", "v1", "configmaps", "ConfigMap", isNamespaced: true);

    public static ResourceKind<ApiObject> Event { get; } = ResourceKinds.Any("", "v1", "events", "Event", isNamespaced: true);
}
