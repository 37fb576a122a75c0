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
}
