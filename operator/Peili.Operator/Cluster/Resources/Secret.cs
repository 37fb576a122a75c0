using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Cluster.Resources;

/// <summary>A Secret.</summary>
[KubernetesEntity(Group = "", ApiVersion = "v1", Kind = "Secret", PluralName = "secrets")]
internal sealed record Secret : ApiObject
{
    public IReadOnlyDictionary<string, byte[]>? Data { get; init; }

    /// <summary>A value as text; null where there is none.</summary>
    public string? Text(string key) => Data?.GetValueOrDefault(key) is { } value ? Encoding.UTF8.GetString(value) : null;

    /// <summary>Hashes the values. Unlike the resource version, the result ignores labels and annotations.</summary>
    public string HashContent()
    {
        var values = Data?.OrderBy(entry => entry.Key, StringComparer.Ordinal).SelectMany(entry => entry.Value ?? []).ToArray();
        return Convert.ToHexString(SHA256.HashData(values ?? []));
    }
}
