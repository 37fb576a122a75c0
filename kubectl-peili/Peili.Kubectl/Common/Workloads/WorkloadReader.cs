using System.Collections.Concurrent;
using System.Net;
using Peili.AgentApi.Arguments;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>Lists the owners of pods with the user's rights.</summary>
internal static class WorkloadReader
{
    private const int ConcurrentLists = 8;

    /// <summary>Returns what is kept of an object. The items of a list may lack their version and kind.</summary>
    private delegate WorkloadObject Trim(WorkloadObject item, string apiVersion, string kind);

    /// <exception cref="UsageException">The label selector is invalid.</exception>
    public static async Task<WorkloadListing> ReadAsync(ApiClient client, ListOptions options, CancellationToken cancellationToken)
    {
        var (custom, failedGroups) = await WorkloadKinds.DiscoverAsync(client, cancellationToken);
        ResourceKind<WorkloadObject>[] kinds = [.. WorkloadKinds.BuiltIn, .. custom.Select(WorkloadKinds.Of)];
        var selected = await ListAllAsync(client, kinds, options, WorkloadFields.Read, cancellationToken);

        // A controller's labels need not be those of its pods.
        var all = options.LabelSelector is null
            ? selected
            : await ListAllAsync(client, kinds, options with { LabelSelector = null }, WorkloadFields.Read, cancellationToken);
        var tree = new WorkloadTree([.. selected.SelectMany(list => list.Items)], [.. all.SelectMany(list => list.Items)]);
        var refused = selected.Where(list => list.Refusal is not null).ToLookup(list => WorkloadKinds.BuiltIn.Contains(list.Kind));
        var scalable = custom.Where(resource => resource.IsScalable).Select(resource => (resource.Kind.ApiVersion, resource.Kind.Kind));
        return new WorkloadListing(
            tree.ListSources(),
            [.. refused[true].Select(list => list.Refusal!)],
            [.. refused[false].Select(list => $"{list.Kind.Plural}.{list.Kind.Group}").Concat(failedGroups).Order(StringComparer.Ordinal)],
            [.. tree.ListOpaque(scalable).Select(item => $"{item.Kind} {item.Metadata.Namespace}/{item.Metadata.Name}")]);
    }

    /// <summary>Returns the objects of some kinds; null if the user may not list one of them.</summary>
    public static async Task<IReadOnlyList<WorkloadObject>?> TryListAsync(
        ApiClient client, ResourceKind<WorkloadObject>[] kinds, ListOptions options, CancellationToken cancellationToken)
    {
        var lists = await ListAllAsync(client, kinds, options, WorkloadFields.Read, cancellationToken);
        return lists.Any(list => list.Refusal is not null) ? null : [.. lists.SelectMany(list => list.Items)];
    }

    /// <summary>Passes on each whole object that can name an image, and keeps none. Returns the kinds that could not be listed.</summary>
    /// <param name="client">The user's client.</param>
    /// <param name="visit">Called with the kind and the object, from several threads.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public static async Task<IReadOnlyList<string>> VisitAsync(
        ApiClient client, Action<string, WorkloadObject> visit, CancellationToken cancellationToken)
    {
        var (custom, failedGroups) = await WorkloadKinds.DiscoverAsync(client, cancellationToken);
        ResourceKind<WorkloadObject>[] kinds = [.. WorkloadKinds.BuiltIn, .. WorkloadKinds.Referring, .. custom.Select(WorkloadKinds.Of)];
        var nothing = new WorkloadObject();
        var lists = await ListAllAsync(client, kinds, new ListOptions(), Visit, cancellationToken);
        var refused = lists.Where(list => list.Refusal is not null).Select(list => WorkloadKinds.NameOf(list.Kind));
        return [.. refused, .. failedGroups];

        WorkloadObject Visit(WorkloadObject item, string apiVersion, string kind)
        {
            visit(kind, item);
            return nothing;
        }
    }

    private static async Task<IReadOnlyList<KindList>> ListAllAsync(
        ApiClient client, ResourceKind<WorkloadObject>[] kinds, ListOptions options, Trim trim, CancellationToken cancellationToken)
    {
        var lists = new ConcurrentDictionary<ResourceKind<WorkloadObject>, KindList>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentLists, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(
            kinds, parallel, async (kind, token) => lists[kind] = await ListAsync(client, kind, options, trim, token));
        return [.. kinds.Select(kind => lists[kind])];
    }

    private static async Task<KindList> ListAsync(
        ApiClient client, ResourceKind<WorkloadObject> kind, ListOptions options, Trim trim, CancellationToken cancellationToken)
    {
        var isBuiltIn = WorkloadKinds.IsBuiltIn(kind.ApiVersion, kind.Kind);
        try
        {
            var list = await client.ListAsync(kind, options, item => trim(item, kind.ApiVersion, kind.Kind), cancellationToken);
            return new KindList(kind, list.Items, null);
        }
        catch (ApiException exception) when (exception.IsNotFound && kind is { Group: "batch", Kind: "CronJob", Version: "v1" })
        {
            // Kubernetes 1.20.
            return await ListAsync(client, kind with { Version = "v1beta1" }, options, trim, cancellationToken) with { Kind = kind };
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Forbidden || !isBuiltIn)
        {
            return new KindList(kind, [], exception.Message);
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.BadRequest && options.LabelSelector is not null)
        {
            throw new UsageException($"--selector is invalid: {exception.Message}");
        }
    }

    private sealed record KindList(ResourceKind<WorkloadObject> Kind, IReadOnlyList<WorkloadObject> Items, string? Refusal);
}
