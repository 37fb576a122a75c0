namespace Peili.Flavors;

/// <summary>How a new node of a flavor starts from its peers.</summary>
/// <param name="Edits">What its user data changes.</param>
/// <param name="Text">When to run the script; with <see cref="BootstrapKind.None"/>, why there is none.</param>
public sealed record FlavorBootstrap(BootstrapKind Edits, string Text)
{
    /// <summary>The file to write; null for containerd's configuration file.</summary>
    public string? Path { get; init; }

    /// <summary>The systemd unit to restart after an edit of containerd's configuration; null for containerd.service.</summary>
    public string? Unit { get; init; }

    /// <summary>The registries.yaml from which the flavor generates hosts.toml files; null if it has none.</summary>
    public string? Registries { get; init; }

    /// <summary>How a new node gets kubelet's image in an outage; null unless the platform pulls one, which no agent serves.</summary>
    public string? KubeletImage { get; init; }
}
