namespace Peili.Flavors;

/// <summary>How the remedy of a flavor is applied to a host.</summary>
public sealed record FlavorRemediation
{
    /// <summary>Where it goes.</summary>
    public required RemediationKind Edits { get; init; }

    /// <summary>The drop-in's file; null for the other kinds.</summary>
    public string? Path { get; init; }

    /// <summary>The systemd units of which the first that exists is restarted; none where the flavor restarts containerd itself.</summary>
    public IReadOnlyList<string> Units { get; init; } = [];

    /// <summary>A file from which the system writes the configuration anew at each boot, and which therefore needs the remedy too; null elsewhere.</summary>
    public string? BootFile { get; init; }

    /// <summary>The file beside <see cref="BootFile"/> for the number of unpacks; null without that.</summary>
    public string? UnpackingBootFile => BootFile is null ? null
        : $"{System.IO.Path.ChangeExtension(BootFile, null)}-unpacking{System.IO.Path.GetExtension(BootFile)}";

    /// <summary>The file in which that system has merged the settings of the last boot; null without <see cref="BootFile"/>.</summary>
    public string? BootSettings { get; init; }

    /// <summary>Why no file of the host is edited; null where one is.</summary>
    public string? Why { get; init; }
}
