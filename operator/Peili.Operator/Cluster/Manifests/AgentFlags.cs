using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>The arguments and variables of an agent that the operator reads back from its pod. Every release has them.</summary>
internal static class AgentFlags
{
    public const string Inspect = "--inspect";
    public const string NoUpstream = "--no-upstream";

    public static bool Has(Pod pod, string flag) => pod.Spec?.Containers?.Any(container => container.Args?.Contains(flag) == true) == true;

    /// <summary>Returns true if the pod's spec advertises something else than the Node's address, as after a mutating webhook.</summary>
    public static bool HasOwnAddress(Pod pod) => (pod.Spec?.Containers ?? []).Any(container =>
        (container.Args ?? []).Any(IsOwnAddress) || (container.Env ?? []).Any(IsOwnAddress));

    /// <summary>Returns the pod without its other arguments and variables, which would take megabytes in a large cluster.</summary>
    public static Pod DropOthers(Pod pod)
    {
        if (pod.Spec?.Containers is not { } containers)
        {
            return pod;
        }

        var trimmed = containers.Select(container => container with
        {
            Args = [.. (container.Args ?? []).Where(IsKept)],
            Env = [.. (container.Env ?? []).Where(IsOwnAddress)],
        });
        return pod with { Spec = pod.Spec with { Containers = [.. trimmed] } };

        static bool IsKept(string argument) => argument is Inspect or NoUpstream || IsOwnAddress(argument);
    }

    private static bool IsOwnAddress(string argument) => argument.StartsWith("--advertise-address", StringComparison.Ordinal);

    private static bool IsOwnAddress(ContainerVariable variable) =>
        variable is { Name: "PEILI_ADVERTISE_ADDRESS" } and not { ValueFrom.FieldRef.FieldPath: "status.hostIP" };
}
