using Peili.AgentApi.Reports.LoadedImages;
using Peili.Crds;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>Finds the users of former digests: workloads, and the nodes' containers if the user may not list pods.</summary>
internal sealed class FormerUsers(Installation installation, AgentLinks links, IReadOnlyList<LoadedImage> formers)
{
    private readonly ImageMentions _mentions = new(formers);
    private readonly Dictionary<string, string> _nodesByName = new(StringComparer.Ordinal);
    private readonly List<string> _gaps = [];

    /// <summary>Describes each part of the search that has failed.</summary>
    public IReadOnlyList<string> Gaps => _gaps;

    /// <exception cref="AgentException">The user may neither list pods nor reach an agent.</exception>
    public async Task SearchAsync(CancellationToken cancellationToken)
    {
        var unread = await _mentions.SearchAsync(installation.Client, cancellationToken);
        if (unread.Count > 0)
        {
            _gaps.Add($"could not check all workloads for former images, because these cannot be listed: {NameList.Join(unread)}. "
                + "One that has no container now can lose its image. Grant list on them in all namespaces");
        }

        if (unread.Contains(WorkloadKinds.Pod.Plural, StringComparer.Ordinal))
        {
            await SearchContainersAsync(cancellationToken);
        }
    }

    /// <summary>Returns a user of the image; null if none was found.</summary>
    public string? Find(LoadedImage image) =>
        _nodesByName.TryGetValue(image.Spec.Image, out var node) ? $"a container on {node}" : _mentions.FindUser(image);

    private async Task SearchContainersAsync(CancellationToken cancellationToken)
    {
        var agents = await AgentDirectory.ReadAsync(installation, cancellationToken);
        var (reports, failures) = await AgentSurvey.RunAsync(
            links,
            agents.Select(agent => agent.Node).Where(node => node.Length > 0),
            agent => agent.ReadReportAsync(LoadRoutes.Used, LoadJson.Default.StringArray, cancellationToken),
            cancellationToken);
        if (failures.Count > 0)
        {
            var gap = $"could not check the containers on {NameList.Join([.. failures.Keys])}: {failures.Values.First()}";
            if (reports.Count == 0)
            {
                throw new AgentException($"room is short, and no former image was unloaded: {gap}");
            }

            _gaps.Add(gap);
        }

        var nodesByDigest = reports.SelectMany(report => report.Value.Select(digest => (Digest: digest, Node: report.Key)))
            .ToLookup(use => use.Digest, use => use.Node, StringComparer.Ordinal);
        foreach (var former in formers)
        {
            var last = former.Metadata.Annotations?.GetValueOrDefault(LoadedImage.UsedOnAnnotation);
            var silent = last is not null && failures.ContainsKey(last) ? last : null;
            var node = nodesByDigest[former.Spec.Content!.Digest].Min(StringComparer.Ordinal) ?? silent;
            if (node is not null)
            {
                _nodesByName[former.Spec.Image] = node;
            }

            if (node != last)
            {
                await LoadedImages.AnnotateAsync(installation.Client, former, LoadedImage.UsedOnAnnotation, node, cancellationToken);
            }
        }
    }
}
