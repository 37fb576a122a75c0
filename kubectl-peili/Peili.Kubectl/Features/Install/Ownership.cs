using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>Keeps <c>install</c> and <c>uninstall</c> away from an installation that they must not change.</summary>
internal static class Ownership
{
    /// <summary>Returns true if the operator's Deployment exists.</summary>
    /// <param name="installation">The cluster and the namespace.</param>
    /// <param name="helmCommand">The command of Helm that does the same job.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="IOException">Helm manages Peili, or Peili is in another namespace.</exception>
    public static async Task<bool> CheckAsync(Installation installation, string helmCommand, CancellationToken cancellationToken)
    {
        var operators = new ListOptions { LabelSelector = Installation.OperatorSelector };
        var deployments = (await installation.Client.ListAsync(Kinds.Deployment, operators, cancellationToken)).Items;
        foreach (var metadata in deployments.Select(deployment => deployment.Metadata))
        {
            var release = metadata.Annotations?.GetValueOrDefault("meta.helm.sh/release-name");
            if (release is not null || metadata.Labels?.GetValueOrDefault("app.kubernetes.io/managed-by") == "Helm")
            {
                var manager = release is null ? "a rendered Helm chart" : $"the Helm release {release}";
                throw new IOException($"{manager} manages Peili in the namespace {metadata.Namespace}: use helm {helmCommand}");
            }

            if (metadata.Namespace != installation.Namespace)
            {
                throw new IOException($"Peili is installed in another namespace: add --namespace {metadata.Namespace}");
            }
        }

        return deployments.Count > 0;
    }
}
