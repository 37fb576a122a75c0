using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>One probe of all hosts of a registry. Requests for the same content share it.</summary>
/// <param name="path">The content; null for the base of the API.</param>
/// <param name="startedAt">The start, on the clock of its <see cref="UpstreamState"/>.</param>
internal sealed class RegistryProbe(RegistryPath? path, TimeSpan startedAt)
{
    /// <summary>The content; null for the base of the API.</summary>
    public RegistryPath? Path => path;

    /// <summary>The start, on the clock of its <see cref="UpstreamState"/>.</summary>
    public TimeSpan StartedAt => startedAt;

    /// <summary>True if the probe was sent ahead of its interval.</summary>
    public bool IsEarly { get; init; }

    /// <summary>True if the probe precedes a download, and does not count against the interval.</summary>
    public bool IsExtra { get; init; }

    /// <summary>The end; null while the probe is pending.</summary>
    public TimeSpan? EndedAt { get; set; }

    /// <summary>Completes with the answer that decides.</summary>
    public TaskCompletionSource<HostAnswer> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
