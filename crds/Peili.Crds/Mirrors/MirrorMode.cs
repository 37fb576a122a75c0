namespace Peili.Crds;

/// <summary>Whether agents mirror images or only inspect their nodes.</summary>
public enum MirrorMode
{
    /// <summary>Agents configure containerd and mirror images.</summary>
    Mirror,

    /// <summary>Agents change nothing of containerd, and report what they would change.</summary>
    Inspect,
}
