using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Tells Helm's uninstall from somebody who applied what <c>helm template</c> printed, the Job that deletes every RegistryMirror with it. Helm notes in the release's record that it is
/// being uninstalled before it makes the Job; a manifest cannot do that.
/// </summary>
internal sealed class UninstallConfirmation(ApiClient client)
{
    /// <summary>The ConfigMap by which a person confirms, where Helm keeps its records outside of the cluster.</summary>
    public const string ConfigMap = "peili-release";

    /// <summary>Returns where the cluster says that it is meant.</summary>
    /// <param name="release">The release, as namespace/name.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">It does not.</exception>
    public async Task RequireAsync(string release, CancellationToken cancellationToken)
    {
        if (release.Split('/') is not [{ Length: > 0 } inNamespace, { Length: > 0 } name])
        {
            throw new IOException($"--helm-release must be NAMESPACE/NAME, not \"{release}\"");
        }

        var record = new ListOptions { Namespace = inNamespace, LabelSelector = $"owner=helm,status=uninstalling,name={name}" };
        if ((await client.ListAsync(Kinds.AnySecret, record, cancellationToken)).Items.Count == 0
            && (await client.ListAsync(Kinds.ConfigMap, record, cancellationToken)).Items.Count == 0
            && await client.GetAsync(Kinds.ConfigMap, new NamespacedName(inNamespace, ConfigMap), cancellationToken) is null)
        {
            throw new IOException(
                $"nothing is deleted: the namespace {inNamespace} has no record that Helm is uninstalling the release {name}. "
                + $"With Flux, the HelmRelease needs storageNamespace: {inNamespace}. "
                + "If this Job came from a rendered chart, leave it out with the value uninstall.hook=false. "
                + $"To release all nodes anyway, run kubectl -n {inNamespace} create configmap {ConfigMap}, and run the Job again");
        }
    }
}
