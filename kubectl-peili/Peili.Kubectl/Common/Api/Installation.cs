using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Api;

/// <summary>Peili in one cluster: what of it stands in the API server.</summary>
/// <param name="client">Calls to the API server.</param>
/// <param name="configuration">Its address, and the user's login.</param>
/// <param name="inNamespace">The installation's namespace.</param>
/// <param name="kubectl">What kubectl has to be told to reach the same cluster as the same user.</param>
internal sealed class Installation(ApiClient client, ClusterConfiguration configuration, string inNamespace, IReadOnlyList<string> kubectl)
    : IDisposable
{
    public const string DefaultNamespace = "peili-system";
    public const string FieldManager = "kubectl-peili";

    /// <summary>What the operator's Deployment and its Lease are called.</summary>
    public const string OperatorName = "peili-operator";

    public const string AgentSelector = "app.kubernetes.io/name=peili-agent";

    public const string OperatorSelector = "app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";

    public ApiClient Client => client;

    public ClusterConfiguration Configuration => configuration;

    public Uri Server { get; } = new(configuration.Host);

    public string Namespace { get; private set; } = inNamespace;

    /// <summary>The namespace of the kubeconfig's context.</summary>
    public string ContextNamespace => configuration.Namespace;

    public IReadOnlyList<string> KubectlArguments => kubectl;

    /// <summary>Returns the namespaces that the operator has reported as its own in these RegistryMirrors.</summary>
    public static List<string> ReportedNamespaces(IEnumerable<RegistryMirror> mirrors) =>
        [.. mirrors.Select(mirror => mirror.Status?.PodSecurity?.Namespace ?? "").Where(name => name.Length > 0).Distinct()];

    /// <summary>Sets <see cref="Namespace"/> to the operator's; to the default if the user may read nothing that names it.</summary>
    /// <exception cref="IOException">Peili is not installed.</exception>
    public async Task DiscoverNamespaceAsync(CancellationToken cancellationToken) =>
        Namespace = await FindNamespacesAsync(cancellationToken) is [var only] ? only : DefaultNamespace;

    /// <summary>Checks the <see cref="Namespace"/> that an option has named, as far as the user may read the operator's.</summary>
    /// <exception cref="WrongNamespaceException">Peili is in another namespace.</exception>
    public async Task VerifyNamespaceAsync(string option, CancellationToken cancellationToken)
    {
        var found = await FindNamespacesAsync(cancellationToken);
        if (found.Count > 0 && !found.Contains(Namespace))
        {
            throw new WrongNamespaceException(option, Namespace, found[0]);
        }
    }

    /// <summary>The RegistryMirrors, by name.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public async Task<IReadOnlyList<RegistryMirror>> ReadMirrorsAsync(CancellationToken cancellationToken) =>
        ByName(await ReadOwnAsync(CrdKinds.RegistryMirror, cancellationToken));

    /// <summary>The ImageSets, by name.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public async Task<IReadOnlyList<ImageSet>> ReadImageSetsAsync(CancellationToken cancellationToken) =>
        ByName(await ReadOwnAsync(CrdKinds.ImageSet, cancellationToken));

    /// <summary>The LoadedImages, in the API server's order.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public Task<IReadOnlyList<LoadedImage>> ReadLoadedImagesAsync(CancellationToken cancellationToken) =>
        ReadOwnAsync(CrdKinds.LoadedImage, cancellationToken);

    /// <summary>What is known of each node, by name.</summary>
    /// <exception cref="IOException">The cluster does not know the kind.</exception>
    public async Task<IReadOnlyList<NodeMirrorStatus>> ReadNodesAsync(CancellationToken cancellationToken) =>
        ByName(await ReadOwnAsync(CrdKinds.NodeMirrorStatus, cancellationToken));

    /// <summary>The agents' pods, by name.</summary>
    public async Task<IReadOnlyList<Pod>> ReadAgentPodsAsync(CancellationToken cancellationToken) =>
        ByName((await ReadAsync(Kinds.Pod, AgentSelector, cancellationToken)).Where(pod => pod.IsAgent));

    /// <summary>The operator's pods, by name.</summary>
    public async Task<IReadOnlyList<Pod>> ReadOperatorPodsAsync(CancellationToken cancellationToken) =>
        ByName(await ReadAsync(Kinds.Pod, OperatorSelector, cancellationToken));

    public Task<Deployment?> ReadDeploymentAsync(CancellationToken cancellationToken) =>
        client.GetAsync(Kinds.Deployment, new NamespacedName(Namespace, OperatorName), cancellationToken);

    public Task<Lease?> ReadLeaseAsync(CancellationToken cancellationToken) =>
        client.GetAsync(Lease.ResourceKind, new NamespacedName(Namespace, OperatorName), cancellationToken);

    public void Dispose() => client.Dispose();

    /// <summary>Returns the namespaces of the operators' Deployments, or else those that the RegistryMirrors report.</summary>
    private async Task<List<string>> FindNamespacesAsync(CancellationToken cancellationToken)
    {
        var operators = client.ListAsync(Kinds.Deployment, new ListOptions { LabelSelector = OperatorSelector }, cancellationToken);
        if (await Allowed.OrNullAsync(operators, "Deployments", []) is { } deployments)
        {
            return [.. deployments.Items.Select(deployment => deployment.Metadata.Namespace).OfType<string>()];
        }

        return ReportedNamespaces(await Allowed.OrNullAsync(ReadMirrorsAsync(cancellationToken), "RegistryMirrors", []) ?? []);
    }

    private async Task<IReadOnlyList<T>> ReadAsync<T>(ResourceKind<T> kind, string selector, CancellationToken cancellationToken)
        where T : ApiObject =>
        (await client.ListAsync(kind, new ListOptions { Namespace = Namespace, LabelSelector = selector }, cancellationToken)).Items;

    private async Task<IReadOnlyList<T>> ReadOwnAsync<T>(ResourceKind<T> kind, CancellationToken cancellationToken)
        where T : ApiObject
    {
        try
        {
            return (await client.ListAsync(kind, new ListOptions(), cancellationToken)).Items;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            throw new IOException(
                $"{Server} has no {kind.Plural}.{kind.Group}: Peili is not installed in this cluster. "
                + $"Install it ({Advice.Install}), or select another cluster with --context",
                exception);
        }
    }

    private static T[] ByName<T>(IEnumerable<T> items)
        where T : ApiObject =>
        [.. items.OrderBy(item => item.Metadata.Name, StringComparer.Ordinal)];
}
