namespace Peili.LocalCluster.Worst;

/// <summary>Something that goes wrong around one pull.</summary>
/// <param name="Name">What, in a few words.</param>
/// <param name="PrepareAsync">Done before the pull: who has the image, and what is broken from the start.</param>
/// <param name="MeanwhileAsync">Done while it goes on; null for nothing.</param>
public sealed record WorstFault(string Name, Func<WorstScene, Task> PrepareAsync, Func<WorstScene, Task>? MeanwhileAsync = null)
{
    /// <summary>What upstream sends in bits a second, with an agent and without.</summary>
    public long UpstreamBits { get; init; } = WorstCluster.UpstreamBits;

    /// <summary>Whether the image is one layer that is large enough to come from several nodes at once.</summary>
    public bool IsLarge { get; init; }

    /// <summary>Whether what is done meanwhile has nothing to do with agents, and is done to the pull without one, too.</summary>
    public bool IsEverywhere { get; init; }

    /// <summary>How much longer than without an agent it may take, beyond a fifth of that.</summary>
    public TimeSpan Allowed { get; init; } = TimeSpan.FromSeconds(2);
}
