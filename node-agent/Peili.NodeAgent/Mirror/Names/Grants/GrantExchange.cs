using System.Net;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// <c>POST /peili/v1/Grants</c> on the peer listener, and its client. Both sides send their list of one repository, and merge the other's.
/// A holder that learns something new passes it on, so a change also reaches holders that its author did not find.
/// </summary>
internal sealed partial class GrantExchange(
    GrantStore store, PeerOpener peers, AllHolders all, PeerClient client, TimeProvider time, ILogger<GrantExchange> logger)
    : IGrantExchange
{
    public const string Path = "/peili/v1/Grants";

    /// <summary>Of a list, in bytes. The most grants take about 14,000, and their images take the rest.</summary>
    public const int MaxLength = 16 * 1024;

    /// <summary>Four holders in each of three zones.</summary>
    private const int SampleSize = 12;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Of a few holders, the others get this long once one has given its list. That may be this node.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the name under which the directory has the holders of a repository. No image has such a name.</summary>
    public static ContentRequest KeyOf(string repository) =>
        new(new RegistryPath(repository, ContentKind.Manifest, new RegistryReference(null, string.Empty)), Registry: null);

    /// <summary>Exchanges a list with other holders, and returns what all of them know together.</summary>
    /// <param name="list">This node's list.</param>
    /// <param name="reach">The holders to ask.</param>
    /// <param name="cancellationToken">Ends the exchange.</param>
    public async Task<GrantList> ExchangeAsync(GrantList list, Reach reach, CancellationToken cancellationToken)
    {
        var key = KeyOf(list.Repository);
        var holders = reach switch
        {
            Reach.Few => await peers.LocateAsync(key, cancellationToken),
            Reach.EveryZone => await all.FindAsync(key, cancellationToken, isThorough: true, SampleSize),
            _ => await all.FindAsync(key, cancellationToken, isThorough: true),
        };
        return await ExchangeWithAsync(holders, list, waitsForAll: reach != Reach.Few, cancellationToken);
    }

    /// <summary>
    /// Exchanges a list with one holder, and with a few more only if its answer is not sufficient. Each holder costs a TLS handshake.
    /// </summary>
    /// <param name="list">This node's list.</param>
    /// <param name="isSufficient">Returns true for a list that has what the caller needs.</param>
    /// <param name="cancellationToken">Ends the exchange.</param>
    public async Task<GrantList> ReadAsync(GrantList list, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken)
    {
        var holders = await peers.LocateAsync(KeyOf(list.Repository), cancellationToken);
        if (holders.Count > 0 && await AskAsync(holders[0], list, cancellationToken) is { } theirs)
        {
            list = list.Merge(theirs, time.GetUtcNow());
            if (isSufficient(list))
            {
                store.Merge(list);
                return list;
            }
        }

        return await ExchangeWithAsync(holders.Skip(1), list, waitsForAll: true, cancellationToken);
    }

    /// <summary>Sends a list to a holder, and returns that holder's; null if it gives none in time.</summary>
    public async Task<GrantList?> AskAsync(Peer holder, GrantList list, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var theirs = Parse(await client.PostAsync(holder.Address, Path, list.ToByteArray(), MaxLength, either.Token));
        return theirs?.Repository == list.Repository ? theirs : null;
    }

    /// <summary>Answers another agent.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        if (!ProtobufBody.IsPost(http, 1, MaxLength, out var length))
        {
            return;
        }

        if (http.Connection.ClientCertificate is { } certificate && PeerIdentity.RoleOf(certificate) != PeerRole.Agent)
        {
            http.Response.StatusCode = (int)HttpStatusCode.Forbidden;
            return;
        }

        if (Parse(await ProtobufBody.ReadAsync(http, length, time)) is not { } theirs)
        {
            http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
            return;
        }

        var known = store.Get(theirs.Repository);
        if (store.Merge(theirs) && store.Get(theirs.Repository).HasNewsFor(known))
        {
            ExchangeAsync(store.Get(theirs.Repository), Reach.Few, CancellationToken.None).Detach("grant exchange");
        }

        await ProtobufBody.WriteAsync(http, store.Get(theirs.Repository).ToByteArray(), time);
    }

    private async Task<GrantList> ExchangeWithAsync(
        IEnumerable<Peer> holders, GrantList list, bool waitsForAll, CancellationToken cancellationToken)
    {
        var asked = holders.Select(holder => AskAsync(holder, list, cancellationToken)).ToList();
        Task ended = Task.WhenAll(asked);
        if (waitsForAll)
        {
            await ended;
        }
        else
        {
            await (store.Holds(list.Repository) ? Task.CompletedTask : WaitForReplyAsync(asked));
            await ended.WaitAsync(s_grace, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var replies = await Task.WhenAll(asked.Where(reply => reply.IsCompleted));
        var merged = replies.OfType<GrantList>().Aggregate(list, (known, theirs) => known.Merge(theirs, time.GetUtcNow()));
        store.Merge(merged);
        return merged;
    }

    private static async Task WaitForReplyAsync(List<Task<GrantList?>> asked)
    {
        await foreach (var reply in Task.WhenEach(asked))
        {
            if (await reply is not null)
            {
                return;
            }
        }
    }

    private GrantList? Parse(byte[]? body)
    {
        try
        {
            return body is null ? null : GrantList.Parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException exception)
        {
            LogInvalid(exception.Message);
            return null;
        }
    }

    [LoggerMessage(EventId = 521, Level = LogLevel.Warning, Message = "A peer sent grants that cannot be read: {Reason}")]
    private partial void LogInvalid(string reason);
}
