using System.Diagnostics;
using Peili.Kubernetes.LeaderElection;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Hosting;

/// <summary>Has this replica lead, or stand by until it may: only one of them writes.</summary>
internal sealed partial class Leadership(
    ApiClient client,
    ClusterCache cache,
    Controllers controllers,
    LeaderState state,
    OperatorOptions options,
    IHostApplicationLifetime lifetime,
    ILogger<Leadership> logger)
{
    private const string Lease = "peili-operator";

    /// <summary>A replica that leads right after its start has just listed everything.</summary>
    private static readonly TimeSpan s_maxCacheAge = TimeSpan.FromSeconds(1);

    private long _syncedAt;

    /// <summary>Whether this replica led and does no more.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Leads when it may, until the token fires or another one leads, which ends the process.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A replica that leads and knows nothing yet would keep one from leading that does.
        await cache.WaitForSyncAsync(cancellationToken);
        _syncedAt = Stopwatch.GetTimestamp();
        var elector = new LeaderElector(client, new LeaderElectionOptions
        {
            Lease = new NamespacedName(options.Namespace, Lease),
            Identity = options.Identity,
            LeaseDuration = options.Election.LeaseDuration,
            RenewDeadline = options.Election.RenewDeadline,
            RetryPeriod = options.Election.RetryPeriod,
            Failed = exception => LogElection(exception.Message),
        });
        if (!await elector.RunAsync(LeadAsync, cancellationToken))
        {
            IsLost = true;
            LogLost();
            lifetime.StopApplication();
        }
    }

    private async Task LeadAsync(CancellationToken cancellationToken)
    {
        // The watches of a standby may have outlived a restore of etcd. A leader does not: it ends when it cannot renew its Lease.
        if (Stopwatch.GetElapsedTime(_syncedAt) > s_maxCacheAge)
        {
            await cache.RefreshAsync(cancellationToken);
        }

        LogLeading(options.Identity);
        state.IsLeading = true;
        try
        {
            await controllers.RunAsync(cancellationToken);
        }
        finally
        {
            state.IsLeading = false;
        }
    }

    [LoggerMessage(EventId = 110, Level = LogLevel.Information, Message = "Leading as {Identity}")]
    private partial void LogLeading(string identity);

    [LoggerMessage(EventId = 111, Level = LogLevel.Warning, Message = "Lost the leadership, stopping")]
    private partial void LogLost();

    [LoggerMessage(EventId = 112, Level = LogLevel.Warning, Message = "Leader election: {Reason}")]
    private partial void LogElection(string reason);
}
