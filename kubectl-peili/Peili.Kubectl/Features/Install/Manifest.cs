using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>One object of an installation.</summary>
internal sealed record Manifest(JsonObject Json)
{
    public NamespacedName Key => new((string?)Json["metadata"]!["namespace"], (string)Json["metadata"]!["name"]!);

    /// <summary>All kinds that Peili installs have regular plurals.</summary>
    public ResourceKind<ApiObject> Kind
    {
        get
        {
            var kind = (string)Json["kind"]!;
            var api = ((string)Json["apiVersion"]!).Split('/');
            var plural = kind.EndsWith('y') ? $"{kind[..^1]}ies" : $"{kind}s";
            return ResourceKinds.Any(api.Length > 1 ? api[0] : "", api[^1], plural.ToLowerInvariant(), kind, Key.Namespace is not null);
        }
    }

    /// <summary>Server-side apply, which also takes over the fields of an earlier <c>kubectl apply</c>.</summary>
    public Task<ApiObject> ApplyAsync(ApiClient client, CancellationToken cancellationToken) =>
        client.ApplyAsync(Kind, Json.Deserialize(Kind.TypeInfo)!, Installation.FieldManager, cancellationToken);

    public override string ToString() => $"{Kind.Kind} {Key}";
}
