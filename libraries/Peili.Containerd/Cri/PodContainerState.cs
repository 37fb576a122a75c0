namespace Peili.Containerd.Cri;

/// <summary>The state of a container, and the way in which it has ended.</summary>
public enum PodContainerState
{
    /// <summary>It has not started yet.</summary>
    Created,

    /// <summary>It runs.</summary>
    Running,

    /// <summary>It has exited, successfully or not, or has reached its memory limit.</summary>
    Exited,

    /// <summary>It was ended by SIGKILL.</summary>
    Killed,

    /// <summary>containerd has neither its task nor its exit status. The process may still run.</summary>
    Unknown,
}
