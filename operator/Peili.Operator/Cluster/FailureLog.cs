using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;

namespace Peili.Operator.Cluster;

/// <summary>Logs what goes wrong with the API server where work goes on by itself.</summary>
internal sealed partial class FailureLog(ReconcileFailures failures, ILogger<FailureLog> logger)
{
    /// <summary>Returns the options of an informer whose refusals are reported until its watch is accepted again.</summary>
    public InformerOptions OptionsFor(ListOptions objects)
    {
        string? subject = null;
        return new InformerOptions { Objects = objects, Failed = Fail, Watching = Recover, Unreadable = Skipped };

        void Fail(Exception exception, TimeSpan delay)
        {
            Followed(exception, delay);
            if (exception is ApiException { IsRefused: true } refusal)
            {
                // Each kind counts by itself. Otherwise one refusal of every watch would pass for a lasting failure.
                subject = $"{refusal.Status?.Details?.Kind ?? "objects"} that its role may not watch";
                failures.Record(subject, null, exception);
            }
        }

        void Recover()
        {
            if (subject is not null)
            {
                failures.Clear(subject);
                subject = null;
            }
        }
    }

    /// <summary>A list or a watch failed, and is tried again.</summary>
    public void Followed(Exception exception, TimeSpan delay) => LogFollowed(exception.Message, delay.TotalSeconds);

    /// <summary>An object was read without some of its fields.</summary>
    public void Skipped(string what, IReadOnlyList<string> fields) => LogSkipped(what, string.Join(", ", fields));

    /// <summary>An event was not written.</summary>
    public void Recorded(Exception exception) => LogRecorded(exception.Message);

    // The plugin finds this text in the log of an operator that is not ready.
    [LoggerMessage(EventId = 130, Level = LogLevel.Warning, Message = "Watch of the API server failed, retrying in {Seconds:0.0} s: {Reason}")]
    private partial void LogFollowed(string reason, double seconds);

    [LoggerMessage(EventId = 131, Level = LogLevel.Warning, Message = "Writing an event failed: {Reason}")]
    private partial void LogRecorded(string reason);

    [LoggerMessage(EventId = 132, Level = LogLevel.Warning, Message = "{Resource} has values that this version does not support: {Fields}")]
    private partial void LogSkipped(string resource, string fields);
}
