namespace Peili.Containerd.Hosts;

/// <summary>What is to be done, and what an administrator should know of it.</summary>
/// <param name="Authorities">The files of CAs to write, before those that name them; those that are as they should be are not among them.</param>
/// <param name="Files">The files to write; those that are as they should be are not among them.</param>
/// <param name="Warnings">A line each.</param>
public sealed record HostsEdits(IReadOnlyList<AuthorityFile> Authorities, IReadOnlyList<HostsEdit> Files, IReadOnlyList<string> Warnings)
{
    /// <summary>The files that cannot be edited, each with its name and the reason. Their registries are pulled as before.</summary>
    public IReadOnlyList<string> Skipped { get; init; } = [];

    /// <summary>The settings that the files of <see cref="HostsSettings.PlatformAgent"/> do not honor, each with its file.</summary>
    public IReadOnlyList<string> UnmetSettings { get; init; } = [];

    /// <summary>The text of <c>_default/hosts.toml</c> after the edits; null if nothing of ours is in it.</summary>
    public string? DefaultText { get; init; }

    /// <summary>The link to create after the files; null if none is needed or allowed.</summary>
    public ConfigPathLink? Link { get; init; }

    /// <summary>True if there is nothing to write.</summary>
    public bool IsEmpty => Files.Count + Authorities.Count + Removals.Count + Records.Count == 0 && Link is null;

    /// <summary>The files that are no longer wanted.</summary>
    internal IReadOnlyList<HostsRemoval> Removals { get; init; } = [];

    /// <summary>The files that are as they should be, but for the record of their author.</summary>
    internal IReadOnlyList<(ExistingHosts File, HostsRecord Record)> Records { get; init; } = [];

    /// <summary>Whether files stay that the settings do not ask for.</summary>
    internal bool KeepsFiles { get; init; }

    /// <summary>The other folders that registries were looked up in.</summary>
    internal IReadOnlyList<string> FurtherFolders { get; init; } = [];
}
