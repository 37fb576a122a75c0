using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Rest;

/// <summary>A resource that the API server's discovery lists.</summary>
/// <param name="Kind">Its kind and path.</param>
/// <param name="IsListable">True if it has the verb <c>list</c>.</param>
/// <param name="IsScalable">True if it has the subresource <c>scale</c>.</param>
public sealed record ApiResource(ResourceKind<ApiObject> Kind, bool IsListable, bool IsScalable);
