using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Features.Install;

/// <summary>A fault that only an administrator can repair. It ends a wait before the timeout.</summary>
/// <param name="Cause">The fault, in one line.</param>
/// <param name="Patience">The time for which it must last.</param>
internal sealed record Obstacle(string Cause, TimeSpan Patience)
{
    /// <summary>Waits only for the status of a repair that has just been made.</summary>
    public static Obstacle Certain(string cause) => new(cause, TimeSpan.FromSeconds(15));

    /// <summary>Waits longer, because a healthy cluster can have this fault briefly, as while its network starts.</summary>
    public static Obstacle Likely(string cause) => new(cause, TimeSpan.FromSeconds(60));

    /// <summary>A pod that does not run. One restart can mend it, as after the operator has lost its Lease on a busy API server.</summary>
    public static Obstacle OfFailing(Pod pod, string cause)
    {
        var keepsEnding = pod.Status?.ContainerStatuses?.Any(container => container.RestartCount > 1) == true;
        return keepsEnding ? Certain(cause) : Likely(cause);
    }
}
