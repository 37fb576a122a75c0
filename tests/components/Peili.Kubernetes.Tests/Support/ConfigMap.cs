using k8s.Models;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubernetes.Tests.Support;

/// <summary>A kind that every API server has, as a program would describe it.</summary>
[KubernetesEntity(Group = "", ApiVersion = "v1", Kind = "ConfigMap", PluralName = "configmaps")]
internal sealed record ConfigMap : ApiObject
{
    public static ResourceKind<ConfigMap> ResourceKind { get; } = ResourceKinds.Of(TestJson.Default.ConfigMap);

    public IReadOnlyDictionary<string, string>? Data { get; init; }

    public static ConfigMap Of(string inNamespace, string name, string value, string? role = null) => new()
    {
        Metadata = new ObjectMeta { Namespace = inNamespace, Name = name, Labels = role is null ? null : new Dictionary<string, string> { ["role"] = role } },
        Data = new Dictionary<string, string> { ["value"] = value },
    };
}
