using Peili.Crds;
using Peili.Kubectl.Common;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Notes the fields that the operator reports as set while their feature is off, or as different between pools.</summary>
internal static class SettingNotes
{
    public static IEnumerable<Problem> Find(IEnumerable<RegistryMirror> mirrors) =>
        from mirror in mirrors
        from condition in mirror.Status?.Conditions ?? []
        where condition is { Type: "Degraded", Reason: "UnusedSetting" or "PoolsDiffer" }
        select new Problem(false, $"RegistryMirror {mirror.Metadata.Name}, {condition.Reason}: {condition.Message}", "");
}
