using Peili.Crds;
using Peili.Kubectl.Common;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Notes the fields that the operator reports as set while their feature is off.</summary>
internal static class UnusedSettingNotes
{
    public static IEnumerable<Problem> Find(IEnumerable<RegistryMirror> mirrors) =>
        from mirror in mirrors
        from condition in mirror.Status?.Conditions ?? []
        where condition is { Type: "Degraded", Reason: "UnusedSetting" }
        select new Problem(false, $"RegistryMirror {mirror.Metadata.Name}, {condition.Reason}: {condition.Message}", "");
}
