using System.Net;
using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Status.Operations;
using Peili.Overlay;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Answers <c>/copies</c>, one request at a time. Beyond 257 nodes, the work grows only with the number of images.</summary>
internal sealed class CopiesEndpoint(
    AgentOptions options,
    ClusterOverlay overlay,
    OutageRules rules,
    GrantPrediction grants,
    LocalContent local,
    LocalTags tags,
    NodeSandbox sandbox,
    TimeProvider time,
    MutualTls? tls = null) : IOperationsRoutes, IDisposable
{
    private const int ConcurrentImages = 8;

    /// <summary>Images that are not done by then are reported as unsure.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _turn = new(1);

    public string Usage => $"{CopiesQuery.Path}?arch=&ref=";

    public RequestDelegate? FindHandler(string? path) => path == CopiesQuery.Path ? AnswerAsync : null;

    /// <summary>Reads a request; null if it is invalid. The architecture defaults to this node's.</summary>
    public static CopiesQuery? Parse(IQueryCollection query)
    {
        var architecture = (string?)query["arch"] ?? Platform.Node.Architecture;
        return TagVersion.IsArchitecture(architecture)
            && query["ref"].Count <= CopiesQuery.MaxImages
                ? new CopiesQuery(architecture, Values("ref"), Values("without-node"), Values("without-zone"))
                {
                    AreVolumes = query["volumes"] == "true",
                }
                : null;

        string[] Values(string name) => [.. query[name].OfType<string>()];
    }

    /// <summary>Rehearses the pull of each image.</summary>
    public async Task<CopiesReport> ReadAsync(CopiesQuery query, CancellationToken cancellationToken)
    {
        var results = query.Images.Select(image => ImageCopies.Of(image, PullObstacle.Unsure)).ToArray();
        using var bound = new CancellationTokenSource(s_deadline, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        try
        {
            await _turn.WaitAsync(either.Token);
            try
            {
                await RehearseAsync(query, results, either.Token);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The remaining results stay unsure.
        }

        return new CopiesReport(sandbox.Find()?.Name, results);
    }

    public void Dispose() => _turn.Dispose();

    private async Task AnswerAsync(HttpContext http)
    {
        if (Parse(http.Request.Query) is not { } query)
        {
            var error = $"arch must be one architecture, such as amd64, and ref may name up to {CopiesQuery.MaxImages} images";
            await OperationsResponses.WriteLineAsync(http, HttpStatusCode.BadRequest, error);
            return;
        }

        await OperationsResponses.WriteJsonAsync(http, await ReadAsync(query, http.RequestAborted), CopiesJson.Default.CopiesReport);
    }

    private async Task RehearseAsync(CopiesQuery query, ImageCopies[] results, CancellationToken cancellationToken)
    {
        var node = await overlay.WaitForStartAsync(cancellationToken);
        var staying = overlay.Others.Where(member => member.Status != MemberStatus.Leaving);
        var search = new QuerySources(HolderSearch.Create(node, staying), new Source(options.NodeName, overlay.Zone, null), query);

        // The shared client would keep idle connections to thousands of nodes.
        using var connections = new PeerClient(tls);
        var client = new SourceClient(connections, local, tags, query.Architecture, time);
        var next = -1;
        await Task.WhenAll(Enumerable.Range(0, ConcurrentImages).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is var index && index < results.Length)
            {
                results[index] = await RehearseAsync(query.Images[index], query, search, client, cancellationToken);
            }
        }));
    }

    private async Task<ImageCopies> RehearseAsync(
        string image, CopiesQuery query, QuerySources search, SourceClient client, CancellationToken cancellationToken)
    {
        if (!ImageReference.TryParse(image, out var reference))
        {
            return ImageCopies.Of(image, PullObstacle.InvalidName);
        }

        var request = ContentRequest.For(reference);
        if (rules.CheckMirrored(request) is var unmirrored and not PullObstacle.None)
        {
            return ImageCopies.Of(image, unmirrored);
        }

        var rehearsal = new PullRehearsal(image, request, query.Architecture, search, client) { IsVolume = query.AreVolumes };
        var result = await rehearsal.RunAsync(cancellationToken);
        PullObstacle[] obstacles =
        [
            Digest.TryParse(result.Digest, out var digest) ? rules.CheckMirrored(request.At(digest)) : PullObstacle.None,
            rules.CheckResolution(request),
            result.Obstacle,
            await rules.HasOtherNameAsync(request, cancellationToken) ? PullObstacle.NoHolder : PullObstacle.None,
        ];
        result = result with { Obstacle = Array.Find(obstacles, obstacle => obstacle != PullObstacle.None) };
        return await grants.AddAsync(result, request, cancellationToken);
    }
}
