namespace Peili.LocalCluster.Kubernetes;

/// <summary>
/// Where etcd and kube-apiserver are on this machine: in the folder that PEILI_KUBERNETES names, else in that of KUBEBUILDER_ASSETS, else where
/// scripts/setup/fetch-kubernetes puts them.
/// </summary>
public static class ControlPlanePrograms
{
    private const string ApiServer = "kube-apiserver";

    /// <summary>Says in one line why no control plane can be started here, or null.</summary>
    public static string? WhyNot => Here.WhyNot("etcd", ApiServer);

    /// <summary>The release of the API server.</summary>
    /// <exception cref="FileNotFoundException">This machine does not have one.</exception>
    public static KubernetesRelease Release => KubernetesRelease.Of(Here.TryFind(ApiServer) ?? throw new FileNotFoundException(WhyNot));

    /// <summary>Says in one line why no control plane of the oldest release that is supported can be started here, or null.</summary>
    public static string? WhyNoOldest => KubernetesPrograms.Oldest.WhyNot("etcd", ApiServer);

    internal static KubernetesPrograms Here { get; } =
        Choose(Environment.GetEnvironmentVariable("KUBEBUILDER_ASSETS"), KubernetesPrograms.Here, Environment.GetEnvironmentVariable("PEILI_KUBERNETES"));

    /// <param name="assets">What KUBEBUILDER_ASSETS says; null for nothing. It counts when both programs are there.</param>
    /// <param name="otherwise">What counts otherwise.</param>
    /// <param name="named">What PEILI_KUBERNETES says, which comes first.</param>
    internal static KubernetesPrograms Choose(string? assets, KubernetesPrograms otherwise, string? named) =>
        named is not { Length: > 0 } && assets is { Length: > 0 } && File.Exists(Path.Combine(assets, "etcd")) && File.Exists(Path.Combine(assets, ApiServer))
            ? new KubernetesPrograms(assets, assets)
            : otherwise;
}
