using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Polly;
using Polly.Retry;

namespace Peili.Operator.Cluster.Agents;

/// <summary>
/// Keeps <see cref="AgentReports"/>: reads the member table from one agent, and asks those whose status version changed, who died,
/// who failed, and who were not asked for long.
/// </summary>
internal sealed partial class AgentPoller(
    ClusterCache cache, AgentReports reports, AgentAddresses addresses, AgentClient agents, ClusterBytes counters, TimeProvider time,
    ILogger<AgentPoller> logger)
{
    /// <summary>In clusters up to this size whoever sees another number of members is asked at once.</summary>
    public const int SmallCluster = CounterLag.SmallCluster;

    /// <summary>An agent does not announce that it reaches its peers again, so one that lacks any is asked this much sooner.</summary>
    private const int LackingPeersSpeedUp = 6;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_withoutTable = TimeSpan.FromSeconds(10);

    /// <summary>Twice the time in which all agents learn of a death.</summary>
    private static readonly TimeSpan s_deathNotice = TimeSpan.FromSeconds(20);

    // An agent that its peers do not take for dead is asked once more: a moment's delay among thousands is no news.
    private static readonly ResiliencePipeline s_asking = new ResiliencePipelineBuilder { Name = "agent-status" }
        .AddRetry(new RetryStrategyOptions { ShouldHandle = new PredicateBuilder().Handle<AgentUnreachableException>(), MaxRetryAttempts = 1, Delay = TimeSpan.Zero })
        .Build();

    private readonly TaskCompletionSource _askedAll = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _storing = new();
    private long _queries;
    private long _tableReadAt;
    private ulong _tableHash;
    private string? _teller;
    private volatile Loaded? _loaded;

    /// <summary>Ends when every agent there was has been asked once.</summary>
    public Task AskedAll => _askedAll.Task;

    /// <summary>Only ImageSets need them. Without one, agents do not announce their pulls.</summary>
    private bool WantsInventories => cache.ImageSets.Items.Count > 0;

    /// <summary>Asks until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_period, time);
        await using var queries = new AgentQueries(AskAsync, cancellationToken);
        do
        {
            await ReadTableAsync(cancellationToken);
            await queries.CollectAsync();
            if (reports.Members.Count == 0)
            {
                // Who is asked before there is a table is asked again when there is one.
                await queries.Begin(Due().Take(AgentQueries.MaxAtOnce), IsDoubtful);
                await ReadTableAsync(cancellationToken);
                await queries.CollectAsync();
            }

            // A dead agent takes seconds to ask. After the first round, neither the table nor the other agents wait for that.
            var round = queries.Begin(Due(), IsDoubtful);
            if (!_askedAll.Task.IsCompleted)
            {
                await round;
                _askedAll.SetResult();
            }
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    /// <summary>Asks one agent now.</summary>
    public async Task AskAsync(AgentEndpoint agent, CancellationToken cancellationToken) =>
        Store(agent.Node, await QueryAsync(agent, cancellationToken));

    /// <summary>Asks an agent that is starting. Only a ready agent's answer is stored: each step before it would cost a write.</summary>
    /// <returns>True if it answered at all.</returns>
    public async Task<bool> AskIfReadyAsync(AgentEndpoint agent, CancellationToken cancellationToken)
    {
        var report = await QueryAsync(agent, cancellationToken);
        if (report.IsReady)
        {
            Store(agent.Node, report);
        }

        return report.IsReachable;
    }

    private static bool IsLive(Member? member) => member?.State is "Alive" or "Suspect";

    private void Store(string node, AgentReport report)
    {
        lock (_storing)
        {
            // Queries of one agent can overlap, and end in any order.
            var before = reports.Of(node);
            if (before?.Sequence > report.Sequence)
            {
                return;
            }

            if (report is { IsReachable: true, Reply.Bytes: { } bytes })
            {
                counters.Add(before?.Reply?.Bytes, bytes);
                bytes.Counted.Clear();
            }

            reports.Set(node, report);
        }
    }

    private async Task<AgentReport> QueryAsync(AgentEndpoint agent, CancellationToken cancellationToken)
    {
        var before = reports.Of(agent.Node);
        var member = reports.Members.GetValueOrDefault(agent.Node);
        var request = new StatusRequest
        {
            WantsInventory = WantsInventories,
            KnownInventory = before?.Inventory?.Version ?? 0,
            CountsBytes = true,
        };
        if (before is not { HasPeer: true })
        {
            // When a whole site boots with new addresses, kubelet takes more than a minute to update the file of seeds.
            request.Seeds.AddRange(addresses.Seeds.Take(AgentMethods.MaxSeeds));
        }

        var node = cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, agent.Node));
        request.NamesProvider = node?.NamesCredentialProvider == true;
        var report = new AgentReport
        {
            Sequence = Interlocked.Increment(ref _queries),
            Address = agent.Address.Address,
            Labels = node is null ? default : cache.AgentPods.FindServingLabels(node),
            AskedAt = time.GetUtcNow(),
            Version = (member?.Epoch ?? 0, member?.StatusVersion ?? 0),
            WasLive = IsLive(member),
            Inventory = before?.Inventory,
            WasAskedForInventory = request.WantsInventory,
        };
        try
        {
            var reply = member is null or { State: "Alive" }
                ? await s_asking.ExecuteAsync(async token => await agents.StatusAsync(agent, request, token), cancellationToken)
                : await agents.StatusAsync(agent, request, cancellationToken);
            reply.Loaded = Shared(reply.Loaded);

            // Old when it would be read, and much of it in the middle of a cold start; who looks at the page has it asked for.
            reply.ColdStart.Clear();
            return WithReply(report, reply);
        }
        catch (AgentUnreachableException exception)
        {
            return WithFailure(report, before, agent, member, exception);
        }
    }

    private AgentReport WithFailure(
        AgentReport report, AgentReport? before, AgentEndpoint agent, Member? member, AgentUnreachableException failure)
    {
        DateTimeOffset? disputedSince = member?.State == "Alive" ? before?.DisputedSince ?? report.AskedAt : null;
        var tableReadAt = new DateTimeOffset(Interlocked.Read(ref _tableReadAt), TimeSpan.Zero);
        var mayBeFirewalled = !AgentFailure.HasConnected(failure) && tableReadAt - disputedSince >= s_deathNotice;
        var wasNeverSeen = member is null && before?.Reply is null;
        return report with
        {
            Reply = before?.Reply,
            UnreachableSince = before?.UnreachableSince ?? report.AskedAt,
            Error = AgentFailure.Describe(failure, agent.Address, mayBeFirewalled || wasNeverSeen),
            DisputedSince = disputedSince,
            MayBeFirewalled = mayBeFirewalled,
        };
    }

    private AgentReport WithReply(AgentReport report, StatusReply reply) => report with
    {
        Reply = reply,
        Images = ListedImage.Extract(reply, reports.Pool),
        Inventory = NodeInventory.Extract(reply, report.Inventory, reports.Pool),
    };

    /// <summary>All agents have loaded the same, but for a moment: it is kept once.</summary>
    private Loaded? Shared(Loaded? loaded) => loaded is not null && loaded.Equals(_loaded) ? _loaded : _loaded = loaded;

    private async Task ReadTableAsync(CancellationToken cancellationToken)
    {
        foreach (var agent in Tellers())
        {
            var name = agent.Node;
            try
            {
                var table = await agents.MembersAsync(agent, name == _teller ? _tableHash : 0, cancellationToken);
                if (table.Hash != _tableHash || name != _teller)
                {
                    reports.SetMembers(table.Members);
                }

                (_teller, _tableHash) = (name, table.Hash);
                Interlocked.Exchange(ref _tableReadAt, time.GetUtcNow().UtcTicks);
                return;
            }
            catch (AgentUnreachableException exception)
            {
                LogNoTable(name, exception.Message);
                _teller = null;
            }
        }
    }

    /// <summary>The one that told last, and a few others in case it does not.</summary>
    private IEnumerable<AgentEndpoint> Tellers() =>
        reports.All.Where(report => report.Value.IsReachable).OrderBy(report => report.Key == _teller ? -1 : Random.Shared.Next()).Take(3)
            .Select(report => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, report.Key))).OfType<Node>()
            .Select(addresses.Of).OfType<AgentEndpoint>();

    private bool IsDoubtful(AgentEndpoint agent) => reports.Of(agent.Node)?.UnreachableSince is not null;

    /// <summary>Those whose time it is. What is known of nodes without agent is forgotten.</summary>
    private IEnumerable<AgentEndpoint> Due()
    {
        var nodes = cache.Nodes.Items.Values.Where(node => node.Mirror is not null).ToArray();
        foreach (var (gone, _) in reports.All.Where(report => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, report.Key))?.Mirror is null))
        {
            reports.Remove(gone);
        }

        var wantsInventories = WantsInventories;
        return nodes.Where(node => IsDue(node, nodes.Length, wantsInventories)).Select(addresses.Of).OfType<AgentEndpoint>();
    }

    private bool IsDue(Node node, int nodes, bool wantsInventory)
    {
        if (reports.Of(node.Name) is not { } report || !Equals(report.Address, node.Address)
            || (report.IsFromFormerAgent(node) && report.Labels != cache.AgentPods.FindServingLabels(node)))
        {
            return true;
        }

        var age = time.GetUtcNow() - report.AskedAt;
        var member = reports.Members.GetValueOrDefault(node.Name);
        return (member is not null && (member.Epoch, member.StatusVersion) != report.Version)
            || (report is { IsReachable: true, WasLive: true } && !IsLive(member))
            || (wantsInventory && !report.WasAskedForInventory)
            || (!report.IsReachable && age >= s_retry)
            || (member is null && age >= s_withoutTable)
            || age >= CounterLag.ReadPeriod(nodes)
            || (report.LacksPeers && age >= CounterLag.ReadPeriod(nodes) / LackingPeersSpeedUp)
            || (nodes <= SmallCluster && report is { IsReachable: true, Reply.Overlay: { } overlay } && overlay.Alive != Alive());
    }

    private int Alive() => reports.Members.Values.Count(member => member.State == "Alive");

    [LoggerMessage(EventId = 200, Level = LogLevel.Debug, Message = "No member table from {Node}: {Reason}")]
    private partial void LogNoTable(string node, string reason);
}
