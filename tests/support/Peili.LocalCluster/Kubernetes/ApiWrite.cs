namespace Peili.LocalCluster.Kubernetes;

/// <summary>A request that would change something.</summary>
/// <param name="Method">POST, PUT, PATCH or DELETE.</param>
/// <param name="Path">Of the URL, or its end, as in <c>/nodes/a</c>.</param>
/// <param name="Body">What was sent; from an <see cref="AdmissionWebhook"/> the object as it would be.</param>
public sealed record ApiWrite(string Method, string Path, string Body);
