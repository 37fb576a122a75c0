using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>The arguments of an agent that the operator reads back from its pod. Every release has them.</summary>
internal static class AgentFlags
{
    public const string Inspect = "--inspect";
    public const string NoUpstream = "--no-upstream";

    public static bool Has(Pod pod, string flag) => pod.Spec?.Containers?.Any(container => container.Args?.Contains(flag) == true) == true;

    /// <summary>Returns the pod without its other arguments, which would take megabytes in a large cluster.</summary>
    public static Pod DropOthers(Pod pod)
    {
        if (pod.Spec?.Containers is not { } containers)
        {
            return pod;
        }

        var trimmed = containers.Select(container => container with { Args = [.. (container.Args ?? []).Where(IsKept)] });
        return pod with { Spec = pod.Spec with { Containers = [.. trimmed] } };

        static bool IsKept(string argument) => argument is Inspect or NoUpstream;
    }
}
