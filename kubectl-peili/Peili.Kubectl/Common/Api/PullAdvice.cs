using Peili.Crds;

namespace Peili.Kubectl.Common.Api;

/// <summary>Advice for a pod of Peili that cannot pull its image, for the way in which Peili was installed.</summary>
internal static class PullAdvice
{
    public static string ForOperator(OperatorOverview @operator, string inNamespace) => Advise(
        inNamespace,
        @operator.IsFromHelm
            ? "imagePullSecrets in your Helm values, and run helm upgrade with them"
            : $"imagePullSecrets of the Deployment {Installation.OperatorName}");

    public static string ForAgents(RegistryMirror? mirror, string inNamespace) => Advise(
        inNamespace,
        mirror is not null && HelmAdvice.IsManaged(mirror)
            ? $"registryMirrors.{mirror.Key.Name}.agent.imagePullSecrets in your Helm values, and run helm upgrade with them"
            : "spec.agent.imagePullSecrets of the RegistryMirror");

    private static string Advise(string inNamespace, string field) =>
        "Check the image's name, and that the nodes reach its registry. "
        + $"If that needs a login, create a pull secret in namespace {inNamespace}. Name it under {field}.";
}
