namespace Peili.TestSupport.Tiers;

/// <summary>What a test needs from the machine. <c>make test-e2e</c> runs <see cref="E2E"/>, and <c>make test</c> runs the rest.</summary>
public enum Tier
{
    /// <summary>Only the .NET SDK.</summary>
    Unit,

    /// <summary>Programs that any user can download and run: an API server, kubectl, or a containerd on loopback.</summary>
    Integration,

    /// <summary>Root, system packages, further versions of other programs, Peili's programs as they are released, or much time.</summary>
    E2E,
}
