using System.Net;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Api;

/// <summary>What to do about an API server that refuses or does not answer.</summary>
internal static class Advice
{
    /// <summary>The command that installs Peili. The kustomize bases alone would pull from a domain that the project does not own.</summary>
    public const string Install = "kubectl peili install";

    /// <summary>The manual's section on the startup taint. Whatever advises that taint links to it, for its warning.</summary>
    public const string AutoscaledClusters = "docs/configure.md#autoscaled-clusters";

    /// <summary>Creates a RegistryMirror for all nodes. It needs no file, because the plugin's archive has no samples.</summary>
    public const string CreateMirror =
        """echo '{"apiVersion":"peili.dev/v1alpha1","kind":"RegistryMirror","metadata":{"name":"default"}}' | kubectl apply -f -""";

    /// <summary>What it said, and what to do next.</summary>
    public static string For(ApiException exception) => exception.StatusCode switch
    {
        null => $"{exception.Message}. Check that the cluster is running (kubectl cluster-info) and that --context is correct",
        HttpStatusCode.Unauthorized => $"{exception.Message}: the API server rejected the credentials. Log in again, or select another --context",
        HttpStatusCode.Forbidden when MissingPermission.Advise(exception.Message) is { } advice => $"{exception.Message}. {advice}",
        _ => exception.Message,
    };
}
