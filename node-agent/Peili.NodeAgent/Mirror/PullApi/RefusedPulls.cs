using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Names.Resolving;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Records and explains the pulls that the nodes refuse only for lack of a grant. Stores no credentials. Thread-safe.</summary>
internal sealed partial class RefusedPulls(TimeProvider time, ILogger<RefusedPulls> logger) : IDisposable
{
    private const int MaxRecords = 100;
    private const int MaxCurrentImages = 10;

    private static readonly TimeSpan s_lifetime = TimeSpan.FromHours(1);

    /// <summary>Twice kubelet's longest backoff, so the refusal of a pod that still waits stays current.</summary>
    private static readonly TimeSpan s_currentTime = TimeSpan.FromMinutes(10);

    private readonly ExpiringMap<(string Image, bool HasCredentials), DateTimeOffset> _refusals = new(MaxRecords, s_lifetime, time);

    /// <summary>Records a refusal, and returns its explanation. That reveals nothing about the grants of other credentials.</summary>
    public string Record(Resolution resolution)
    {
        var image = resolution.Content.QualifiedName;
        var hasCredentials = resolution.Credentials.HasSecret;
        var cause = hasCredentials ? "the pull's credentials have no grant" : "a pull without credentials has no grant";
        var explanation = $"nodes have this image, but {cause}. Use a pull secret that has pulled it before, or wait for the registry";

        // kubelet retries for as long as the outage lasts.
        if (!_refusals.Contains((image, hasCredentials)))
        {
            LogRefused(image, explanation);
        }

        _refusals.Set((image, hasCredentials), time.GetUtcNow());
        return explanation;
    }

    /// <summary>Returns the refusals of the last hour, the newest first.</summary>
    public IReadOnlyList<RefusalReport> List() =>
    [
        .. from refusal in _refusals.ToList()
           orderby refusal.Value descending
           select new RefusalReport(refusal.Key.Image, refusal.Key.HasCredentials, refusal.Value),
    ];

    /// <summary>Returns the images that pods may still wait for. They are sorted by name, so that a retry changes nothing.</summary>
    public IReadOnlyList<string> ListCurrentImages() =>
    [
        .. List().Where(refusal => time.GetUtcNow() - refusal.Time < s_currentTime).Select(refusal => refusal.Image)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Take(MaxCurrentImages),
    ];

    public void Dispose() => _refusals.Dispose();

    [LoggerMessage(EventId = 212, Level = LogLevel.Warning, Message = "Refused {Image} in an outage: {Reason}")]
    private partial void LogRefused(string image, string reason);
}
