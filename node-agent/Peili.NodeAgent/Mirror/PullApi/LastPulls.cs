using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// When a registry has last seen this cluster download a manifest, as far as this node knows. It is kept in memory only, because a
/// forgotten time costs one report. Thread-safe.
/// </summary>
internal sealed class LastPulls(TimeProvider time) : IDisposable
{
    /// <summary>Retention rules count in days, and ECR records a pull about daily.</summary>
    public static readonly TimeSpan ReportInterval = TimeSpan.FromHours(6);

    private const int MaxManifests = 4096;

    /// <summary>A claim keeps others from reporting for this long. So a report that fails is repeated, but not by every pull.</summary>
    private static readonly TimeSpan s_claimLifetime = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly ExpiringMap<string, (long RecordedAt, TimeSpan Age)> _pulls = new(MaxManifests, ReportInterval, time);

    /// <summary>Returns the time since the last pull; null if a report is due.</summary>
    public TimeSpan? FindAge(ContentRequest manifest)
    {
        if (!_pulls.TryGet(manifest.QualifiedName, out var pull))
        {
            return null;
        }

        var age = pull.Age + time.GetElapsedTime(pull.RecordedAt);
        return age < ReportInterval ? age : null;
    }

    /// <summary>Records a pull that the registry saw this long ago, unless a later one is known.</summary>
    public void Record(ContentRequest manifest, TimeSpan age)
    {
        lock (_lock)
        {
            if (age < (FindAge(manifest) ?? ReportInterval))
            {
                _pulls.Set(manifest.QualifiedName, (time.GetTimestamp(), age));
            }
        }
    }

    /// <summary>Records a step of a report. Returns the age before it, which is null only for the first of several claims.</summary>
    public TimeSpan? Take(ContentRequest manifest, ReportStep step)
    {
        lock (_lock)
        {
            var age = FindAge(manifest);
            switch (step)
            {
                case ReportStep.Claim when age is null:
                    Record(manifest, ReportInterval - s_claimLifetime);
                    break;
                case ReportStep.Seen:
                    Record(manifest, TimeSpan.Zero);
                    break;
                case ReportStep.Refused:
                    _pulls.Remove(manifest.QualifiedName);
                    break;
            }

            return age;
        }
    }

    public void Dispose() => _pulls.Dispose();
}
