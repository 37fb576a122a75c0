using System.Globalization;
using System.Net;
using System.Text;
using Peili.AgentApi.Security;
using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// <c>GET /peili/v1/Tag?name=&amp;arch=&amp;wait=</c> on the peer listener: polls all holders of a tag, for the nodes that pull it in an
/// outage. They ask the tag's tracker, so a rollout costs one poll every few seconds, and not one for each node. The reply is the digest
/// and <see cref="TagVersion.HeaderValue"/>, or empty if it has no result. It comes after <c>wait</c> milliseconds at most. Thread-safe.
/// </summary>
internal sealed class TagArbiter(IOverlayHost overlay, OtherMembers members, ITagHolders nodes, TimeProvider time)
{
    public const string Path = "/peili/v1/Tag";

    /// <summary>Of a reply, in bytes.</summary>
    public const int MaxLength = 256;

    /// <summary>The polls that are running or fresh. A further tag is refused, and its nodes poll by themselves.</summary>
    private const int MaxPolls = 64;

    private const string DefaultWait = "5000";

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Name, string Architecture), Round> _rounds = [];

    public static bool Has(HttpRequest request) => request.Path.Equals(Path, StringComparison.Ordinal);

    public static string PathFor(TagQuestion question, TimeSpan wait) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Path}?name={Uri.EscapeDataString(question.Tag.QualifiedName)}&arch={Uri.EscapeDataString(question.Architecture)}"
        + $"&wait={(long)wait.TotalMilliseconds}");

    /// <summary>Reads a reply. Returns null if it names no digest.</summary>
    public static TagVersion? Parse(byte[] reply) =>
        Encoding.UTF8.GetString(reply).Split(' ', 2) is [var text, var header] && Digest.TryParse(text, out var digest)
            ? TagVersion.Parse(digest, header)
            : null;

    /// <summary>Joins the running poll, or begins one. Returns its best version; null without one, or with too many polls.</summary>
    /// <param name="question">The tag.</param>
    /// <param name="wait">The time after which the answers so far decide. The poll goes on for the other nodes.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<TagVersion?> FindAsync(TagQuestion question, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (JoinRound(question) is not { } round)
        {
            return null;
        }

        Task waiting = round.EndedAt.WaitAsync(wait, time, cancellationToken);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return round.Poll.Best;
    }

    public async Task HandleAsync(HttpContext http)
    {
        var query = http.Request.Query;
        var architecture = query["arch"].ToString();
        if (http.Connection.ClientCertificate is { } certificate && PeerIdentity.RoleOf(certificate) != PeerRole.Agent)
        {
            http.Response.StatusCode = (int)HttpStatusCode.Forbidden;
            return;
        }

        if (!HttpMethods.IsGet(http.Request.Method) || !TagVersion.IsArchitecture(architecture)
            || !int.TryParse((string?)query["wait"] ?? DefaultWait, NumberStyles.None, CultureInfo.InvariantCulture, out var wait)
            || ContentRequest.Parse(query["name"].ToString()) is not { Digest: null } tag)
        {
            http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
            return;
        }

        var version = await FindAsync(new TagQuestion(tag, architecture), TimeSpan.FromMilliseconds(wait), http.RequestAborted);
        var reply = version is null ? [] : Encoding.UTF8.GetBytes($"{version.Digest} {version.HeaderValue}");
        http.Response.ContentLength = reply.Length;
        await http.Response.Body.WriteAsync(reply, http.RequestAborted);
    }

    private Round? JoinRound(TagQuestion question)
    {
        var key = (question.Tag.QualifiedName, question.Architecture);
        lock (_lock)
        {
            foreach (var (outdated, _) in _rounds.Where(entry => IsOutdated(entry.Value.EndedAt)))
            {
                _rounds.Remove(outdated);
            }

            var last = _rounds.GetValueOrDefault(key);
            if (last is { EndedAt.IsCompleted: false } || (last is null && _rounds.Count >= MaxPolls))
            {
                return last;
            }

            var poll = new TagPoll(question, nodes, time);
            var running = Task.Run(() => RunAsync(question, poll, last?.Poll));
            running.Detach("tag poll");
            _rounds[key] = new Round(poll, running);
            return _rounds[key];
        }
    }

    private bool IsOutdated(Task<long> endedAt) =>
        endedAt.IsCompleted && (!endedAt.IsCompletedSuccessfully || time.GetElapsedTime(endedAt.Result) > TagPoll.MaxAnswerAge);

    /// <summary>No client can cancel it, because others share it. The search and the poll have their deadlines.</summary>
    private async Task<long> RunAsync(TagQuestion question, TagPoll poll, TagPoll? previous)
    {
        var search = HolderSearch.Create(overlay.Node, members());
        var holders = await search.FindAsync(AnnouncedKeys.Of(question.Tag), CancellationToken.None);
        await poll.RunAsync(holders, previous, CancellationToken.None);
        return time.GetTimestamp();
    }

    private sealed record Round(TagPoll Poll, Task<long> EndedAt);
}
