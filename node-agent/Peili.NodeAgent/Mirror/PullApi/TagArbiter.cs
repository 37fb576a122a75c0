using System.Net;
using System.Text;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// <c>GET /peili/v1/Tag?name=&amp;arch=</c> on the peer listener: polls all holders of a tag, for the nodes that pull it in an outage.
/// They ask the tag's tracker, so a rollout costs one poll every few seconds, and not one for each node. The reply is the digest and
/// <see cref="TagVersion.HeaderValue"/>, or empty if it has no result. Thread-safe.
/// </summary>
internal sealed class TagArbiter(AllHolders all, TagPoll poll, TimeProvider time)
{
    public const string Path = "/peili/v1/Tag";

    /// <summary>Of a reply, in bytes.</summary>
    public const int MaxLength = 256;

    /// <summary>The polls that are running or fresh. A further tag is refused, and its nodes ask the next tracker.</summary>
    private const int MaxPolls = 64;

    /// <summary>The time for which a result is shared.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Name, string Architecture), Task<Result>> _polls = [];

    public static bool Has(HttpRequest request) => request.Path.Equals(Path, StringComparison.Ordinal);

    public static string PathFor(ContentRequest tag, string architecture) =>
        $"{Path}?name={Uri.EscapeDataString(tag.QualifiedName)}&arch={Uri.EscapeDataString(architecture)}";

    /// <summary>Reads a reply. Returns null if it names no digest.</summary>
    public static TagVersion? Parse(byte[] reply) =>
        Encoding.UTF8.GetString(reply).Split(' ', 2) is [var text, var header] && Digest.TryParse(text, out var digest)
            ? TagVersion.Parse(digest, header)
            : null;

    /// <summary>Returns the result of a poll that is running or fresh, or begins one. Returns null if there are too many.</summary>
    public async Task<TagVersion?> FindAsync(ContentRequest tag, string architecture, CancellationToken cancellationToken) =>
        JoinPoll(tag, architecture) is { } running ? (await running.WaitAsync(cancellationToken)).Version : null;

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
            || ContentRequest.Parse(query["name"].ToString()) is not { Digest: null } tag)
        {
            http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
            return;
        }

        var version = await FindAsync(tag, architecture, http.RequestAborted);
        var reply = version is null ? [] : Encoding.UTF8.GetBytes($"{version.Digest} {version.HeaderValue}");
        http.Response.ContentLength = reply.Length;
        await http.Response.Body.WriteAsync(reply, http.RequestAborted);
    }

    private Task<Result>? JoinPoll(ContentRequest tag, string architecture)
    {
        lock (_lock)
        {
            foreach (var (key, _) in _polls.Where(entry => IsOutdated(entry.Value)))
            {
                _polls.Remove(key);
            }

            if (!_polls.TryGetValue((tag.QualifiedName, architecture), out var running) && _polls.Count < MaxPolls)
            {
                running = Task.Run(() => PollAsync(tag, architecture));
                _polls.Add((tag.QualifiedName, architecture), running);
            }

            return running;
        }
    }

    private bool IsOutdated(Task<Result> running) =>
        running.IsCompleted && (!running.IsCompletedSuccessfully || time.GetElapsedTime(running.Result.EndedAt) > s_lifetime);

    /// <summary>No client can cancel it, because others share it. The lookup and each request have their deadlines.</summary>
    private async Task<Result> PollAsync(ContentRequest tag, string architecture)
    {
        var holders = await all.FindAsync(tag, CancellationToken.None, isThorough: true);
        var version = await poll.RunAsync(tag, architecture, holders, CancellationToken.None);
        return new Result(version, time.GetTimestamp());
    }

    private sealed record Result(TagVersion? Version, long EndedAt);
}
