using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Compares the images of pods with the loaded ones, to find the registries and the archives that the cluster needs.</summary>
/// <param name="loaded">All LoadedImages.</param>
/// <param name="pods">The pods that were read; null if the user may not list them.</param>
/// <param name="templates">The workloads that start pods later; null if they were not read.</param>
internal sealed class ImageSupply(
    IReadOnlyList<LoadedImage> loaded, IReadOnlyList<WorkloadObject>? pods, IReadOnlyList<WorkloadObject>? templates)
{
    private const string LoadRemedy = "kubectl peili load ARCHIVE, or correct the names; kubectl peili images lists the loaded ones.";

    private readonly HashSet<ImageReference> _names =
        [.. loaded.Where(image => image.Spec.Content is not null).SelectMany(ImageUsers.NamesOf)];

    /// <summary>Reads the pending pods. It reads all pods only if an outage may be harmless, because a large cluster has 150,000.</summary>
    public static async Task<ImageSupply> ReadAsync(
        Installation installation, IReadOnlyList<LoadedImage> loaded, bool hasOutages, CancellationToken cancellationToken)
    {
        var client = installation.Client;
        if (!hasOutages || loaded.Count == 0)
        {
            var options = new ListOptions { FieldSelector = "status.phase=Pending" };
            var pending = await WorkloadReader.TryListAsync(client, [WorkloadKinds.Pod], options, cancellationToken);
            return new ImageSupply(loaded, pending, templates: null);
        }

        // The status needs no right to other namespaces. Without it, every outage is a problem.
        var pods = await WorkloadReader.TryListAsync(client, [WorkloadKinds.Pod], new ListOptions(), cancellationToken);
        var templates = await WorkloadReader.TryListAsync(client, [.. WorkloadKinds.LongLived], new ListOptions(), cancellationToken);
        return new ImageSupply(loaded, pods, templates);
    }

    /// <summary>Returns true if loaded images replace a registry: all workloads use them, or all with that registry's names.</summary>
    public bool Replaces(string registry)
    {
        if (pods is null || templates is null || _names.Count == 0)
        {
            return false;
        }

        var others = NotLoaded(ImagesOf(pods.Concat(templates))).ToList();
        return others.Count == 0 || (_names.Any(IsOfRegistry) && !others.Exists(IsOfRegistry));

        bool IsOfRegistry(ImageReference name) => name.Registry.Equals(registry, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Notes the names that pods and ImageSets wait for, and that only <c>load</c> can supply.</summary>
    /// <param name="sets">All ImageSets.</param>
    /// <param name="downRegistries">The hosts of all outages.</param>
    /// <param name="refused">The images that the nodes hold, but refuse for lack of a grant.</param>
    public IEnumerable<Problem> FindMissing(IReadOnlyList<ImageSet> sets, IReadOnlyList<string> downRegistries, IEnumerable<string> refused)
    {
        var held = refused.Select(ImageReference.ParseOrNull).OfType<ImageReference>().ToList();
        var ofSets = sets.SelectMany(set => set.Status?.Images ?? []).Where(image => image.Nodes == 0).Select(image => image.Name);
        var missing = NotLoaded(ImagesOf(pods?.Where(pod => !pod.HasPulled) ?? []).Concat(ofSets))
            .Where(name => !held.Exists(image => PulledImage.IsSame(name, image)))
            .Where(name => LoadedImageNames.NeedsLoading(name) || downRegistries.Contains(name.Registry, StringComparer.OrdinalIgnoreCase));
        var names = missing.Select(name => name.ToString()).Order(StringComparer.Ordinal);
        return NameList.Note("Pods or ImageSets wait for images that are not loaded, and that no registry delivers", names)
            .Select(note => new Problem(false, note, LoadRemedy));
    }

    private static IEnumerable<string> ImagesOf(IEnumerable<WorkloadObject> pods) =>
        pods.Where(pod => !pod.IsFinished).SelectMany(pod => pod.PodSpec?.ListImages() ?? []).Select(use => use.Image);

    private IEnumerable<ImageReference> NotLoaded(IEnumerable<string> images) =>
        images.Distinct(StringComparer.Ordinal).Select(ImageReference.ParseOrNull).OfType<ImageReference>()
            .Where(name => !_names.Contains(name) && !LoadedImageNames.IsReserved(name));
}
