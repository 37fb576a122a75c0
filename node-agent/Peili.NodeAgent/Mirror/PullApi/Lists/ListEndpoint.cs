using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>
/// Lists the tags and referrers that the cluster holds. No directory has them by repository, so the agent asks the other members: a question for people and
/// their tools, which no pull waits for.
/// </summary>
internal sealed class ListEndpoint(ImageStoreWatcher watcher, RegistryPolicy policy, ReferrerIndex referrers, ClusterOverlay overlay, PeerClient client, TimeProvider time) : IDisposable
{
    /// <summary>The number of members that are asked for one list. In larger clusters they are chosen at random.</summary>
    public const int MaxMembers = 1000;

    /// <summary>The tags of one answer. The header <c>Link</c> names the rest.</summary>
    private const int MaxTags = 10_000;

    private const int MaxReply = 4 * 1024 * 1024;
    private const int MaxAtOnce = 32;
    private const int MaxLists = 2;

    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _lists = new(MaxLists);

    /// <summary>Answers a request. Peers get what this node holds, all others what the cluster holds.</summary>
    /// <returns>What is wrong with the request; null if it was answered.</returns>
    public async Task<RegistryError?> AnswerAsync(HttpContext http, Listener listener, ListRequest request)
    {
        if (!request.IsTags)
        {
            await AnswerReferrersAsync(http, listener, request);
            return null;
        }

        if (request.Repository.Registry is null)
        {
            return RegistryError.NamespaceMissing();
        }

        string? limit = http.Request.Query["n"];
        var max = MaxTags;
        if (limit is not null && !int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out max))
        {
            return RegistryError.PageInvalid(limit);
        }

        var tags = (await GatherAsync(http, listener, request, TagsOf(request), ListsJson.Default.TagList, list => list.Tags)).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray();
        if (tags.Length == 0)
        {
            return RegistryError.RepositoryUnknown(request.QualifiedName);
        }

        string? last = http.Request.Query["last"];
        var rest = string.IsNullOrEmpty(last) ? tags : [.. tags.Where(tag => string.CompareOrdinal(tag, last) > 0)];
        var page = rest.Take(Math.Min(max, MaxTags)).ToArray();
        if (page.Length < rest.Length && page.Length > 0)
        {
            var next = string.Create(CultureInfo.InvariantCulture, $"{http.Request.Path.ToUriComponent()}?n={page.Length}&last={page[^1]}");
            http.Response.Headers.Link = $"<{next}{(http.Request.Query.ContainsKey("ns") ? $"&ns={Uri.EscapeDataString(request.Repository.Registry)}" : string.Empty)}>; rel=\"next\"";
        }

        await WriteAsync(http, "application/json", JsonSerializer.SerializeToUtf8Bytes(new TagList(NameIn(http), page), ListsJson.Default.TagList));
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _lists.Dispose();

    private async Task AnswerReferrersAsync(HttpContext http, Listener listener, ListRequest request)
    {
        var own = referrers.Find(request.Repository.Digest!.Value);
        var found = (await GatherAsync(http, listener, request, own, ListsJson.Default.ReferrerList, list => list.Manifests)).DistinctBy(referrer => referrer.Digest);
        string? type = http.Request.Query["artifactType"];
        if (!string.IsNullOrEmpty(type))
        {
            found = found.Where(referrer => referrer.ArtifactType == type);
            http.Response.Headers["OCI-Filters-Applied"] = "artifactType";
        }

        var list = new ReferrerList([.. found.OrderBy(referrer => referrer.Digest, StringComparer.Ordinal)]);
        await WriteAsync(http, MediaTypes.OciIndex, JsonSerializer.SerializeToUtf8Bytes(list, ListsJson.Default.ReferrerList));
    }

    private IReadOnlyCollection<string> TagsOf(ListRequest request)
    {
        var prefix = $"{request.QualifiedName}:";
        return
        [
            .. (watcher.Current?.Targets ?? new Dictionary<string, Digest>())
                .Where(image => image.Key.StartsWith(prefix, StringComparison.Ordinal) && policy.Allows(image.Key, image.Value))
                .Select(image => ImageReference.ParseStored(image.Key)).OfType<ImageReference>()
                .Where(image => image.Digest is null).Select(image => image.Tag!),
        ];
    }

    /// <summary>Adds the lists of the other members. One that does not answer, or is too old to, has none.</summary>
    private async Task<IEnumerable<TItem>> GatherAsync<TList, TItem>(
        HttpContext http, Listener listener, ListRequest request, IReadOnlyCollection<TItem> own, JsonTypeInfo<TList> type, Func<TList, IReadOnlyList<TItem>?> items)
    {
        if (listener == Listener.Peer)
        {
            return own;
        }

        var gathered = new ConcurrentBag<TItem>(own);
        using var bound = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, http.RequestAborted);
        try
        {
            await _lists.WaitAsync(either.Token);
            try
            {
                var members = overlay.Others.Where(member => member.IsLive).ToArray();
                Random.Shared.Shuffle(members);
                await Parallel.ForEachAsync(members.Take(MaxMembers), new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = either.Token }, async (member, cancellationToken) =>
                {
                    using var patience = new CancellationTokenSource(MemberTimeout, time);
                    using var one = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
                    var reply = await client.GetAsync(member.Address.ToEndPoint(), request.PathAndQuery, MaxReply, one.Token);
                    foreach (var item in Read(reply, type) is { } list ? items(list) ?? [] : [])
                    {
                        gathered.Add(item);
                    }
                });
            }
            finally
            {
                _lists.Release();
            }
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            // The time is up: what came until now is the answer.
        }

        return gathered;
    }

    private static T? Read<T>(byte[]? reply, JsonTypeInfo<T> type)
    {
        try
        {
            return reply is null ? default : JsonSerializer.Deserialize(reply, type);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    /// <summary>The repository as the client named it.</summary>
    private static string NameIn(HttpContext http) => http.Request.Path.Value!["/v2/".Length..^"/tags/list".Length];

    private static async Task WriteAsync(HttpContext http, string contentType, byte[] body)
    {
        http.Response.ContentType = contentType;
        http.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
        }
    }
}
