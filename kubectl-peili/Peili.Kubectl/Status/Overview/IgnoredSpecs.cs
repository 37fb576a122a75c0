using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Finds RegistryMirrors whose status is about an earlier spec. Their conditions then look healthy, and say nothing.</summary>
internal static class IgnoredSpecs
{
    /// <summary>The time in which a working operator reacts, also if another replica has to take over first.</summary>
    private static readonly TimeSpan s_gracePeriod = TimeSpan.FromSeconds(30);

    public static IEnumerable<Problem> Find(string inNamespace, IEnumerable<RegistryMirror> mirrors, DateTimeOffset now)
    {
        foreach (var mirror in mirrors)
        {
            if (mirror.Status is not { Conditions.Count: > 0 } status || !(status.ObservedGeneration < mirror.Metadata.Generation))
            {
                continue;
            }

            var text = $"RegistryMirror {mirror.Metadata.Name}: the operator has not acted on its current spec";
            yield return now - LastChangeOf(mirror) < s_gracePeriod
                ? Problem.Waiting(false, $"{text} yet.")
                : new Problem(true, $"{text}, so its status is outdated.", $"kubectl -n {inNamespace} logs deployment/peili-operator");
        }
    }

    /// <summary>Returns when a field manager last wrote the spec; null if the object does not say.</summary>
    private static DateTimeOffset? LastChangeOf(RegistryMirror mirror)
    {
        if (mirror.Metadata.Unknown is not { } fields || !fields.TryGetValue("managedFields", out var entries))
        {
            return null;
        }

        return entries.Items()
            .Where(entry => entry.Field("fieldsV1").Field("f:spec").ValueKind == JsonValueKind.Object && entry.Text("time") is not null)
            .Max(entry => (DateTimeOffset?)entry.Field("time").GetDateTimeOffset());
    }
}
