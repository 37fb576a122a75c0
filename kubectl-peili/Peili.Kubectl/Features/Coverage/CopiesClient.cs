using Peili.AgentApi.Reports.Coverage;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Has one agent of a DaemonSet rehearse the pulls of images.</summary>
/// <remarks>That agent also names the sandbox image, so a node of the same DaemonSet with another one goes unchecked.</remarks>
internal sealed class CopiesClient(
    Installation installation,
    IReadOnlyList<Agent> agents,
    IReadOnlyList<Node> nodes,
    Exclusions exclusions,
    Progress progress)
{
    /// <summary>An agent answers one request at a time. A second one hides the round trip through the API server.</summary>
    private const int ConcurrentRequests = 2;

    /// <summary>Longer than an agent's own deadline.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Asks for the images of each architecture, and for the sandbox image on each.</summary>
    public async Task<AgentSetAnswer> AskAsync(
        AgentSet agentSet, IReadOnlyList<ImageQuestion> images, CancellationToken cancellationToken)
    {
        var excluded = nodes.Where(exclusions.Contains).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var members = agents.Where(agent => agent.Pod.Metadata.Labels is { } labels
            && labels.GetValueOrDefault(Node.MirrorLabel) == agentSet.Mirror
            && labels.GetValueOrDefault(Node.FlavorLabel) == agentSet.Flavor).ToList();
        try
        {
            // The directory lists the holders in the zone of the asking agent first.
            var candidates = members.OrderBy(agent => excluded.Contains(agent.Node));
            return await AgentDirectory.AskAnyAsync(
                installation, candidates, progress, connection => AskAsync(connection, images, cancellationToken), cancellationToken,
                s_timeout);
        }
        catch (AgentException exception)
        {
            return new AgentSetAnswer(new Dictionary<ImageQuestion, ImageCopies>(), null, exception.Message);
        }
    }

    private async Task<AgentSetAnswer> AskAsync(
        AgentConnection connection, IReadOnlyList<ImageQuestion> images, CancellationToken cancellationToken)
    {
        var sandbox = (await connection.GetAsync(CopiesQuery.Path, CopiesJson.Default.CopiesReport, cancellationToken)).Answer.SandboxImage;
        var results = new Dictionary<ImageQuestion, ImageCopies>();
        var sandboxes = sandbox is null ? [] : images.Select(question => new ImageQuestion(question.Architecture, sandbox));
        foreach (var alike in images.Union(sandboxes).GroupBy(question => question with { Image = "" }, question => question.Image))
        {
            var names = alike.ToLookup(CopiesQuery.Fits);
            foreach (var name in names[false])
            {
                results[alike.Key with { Image = name }] = ImageCopies.Of(name, PullObstacle.InvalidName);
            }

            var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequests, CancellationToken = cancellationToken };
            var query = exclusions.ToQuery(alike.Key.Architecture, [.. names[true]]) with { AreVolumes = alike.Key.IsVolume };
            await Parallel.ForEachAsync(query.ToRequests(), parallel, async (request, token) =>
            {
                var (_, report) = await connection.GetAsync(request, CopiesJson.Default.CopiesReport, token);
                lock (results)
                {
                    foreach (var image in report.Images)
                    {
                        results[alike.Key with { Image = image.Image }] = image;
                    }

                    progress.Say($"checked {results.Count} images");
                }
            });
        }

        return new AgentSetAnswer(results, sandbox);
    }
}
