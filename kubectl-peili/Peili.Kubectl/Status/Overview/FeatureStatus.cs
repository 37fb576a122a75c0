using Peili.Kubectl.Common;

namespace Peili.Kubectl.Status.Overview;

/// <summary>A feature's part of <c>kubectl peili status</c>.</summary>
/// <param name="Problems">Its problems and notes.</param>
internal sealed record FeatureStatus(IReadOnlyList<Problem> Problems)
{
    /// <summary>Returns true if no pod needs a registry, so that its outage is only a note.</summary>
    public Func<string, bool> ReplacesRegistry { get; init; } = _ => false;
}
