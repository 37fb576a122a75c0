namespace Peili.Containerd.Hosts;

/// <summary>A registry's folder as it is found.</summary>
/// <param name="Folder">Its name.</param>
/// <param name="File">The path of its hosts.toml.</param>
/// <param name="Current">What that holds; null when there is none.</param>
/// <param name="Backup">What it was before us.</param>
internal sealed record ExistingHosts(string Folder, string File, FileContent? Current, FileBackup Backup)
{
    /// <summary>Read once, so that all answers agree even if the backup vanishes meanwhile.</summary>
    private readonly Lazy<FileContent?> _original = new(() => Backup.Original);

    /// <inheritdoc cref="FileBackup.Original"/>
    public FileContent? Original => _original.Value;

    /// <summary>The file's text, without a byte order mark; what is not UTF-8 is replaced, as by containerd 1. Null if there is no file.</summary>
    public string? Text => Current is null ? null : HostsFile.ReadText(Current.Bytes);

    /// <summary>Whether the file is as we wrote it, and its backup is whole. Otherwise only the marks in the file count.</summary>
    public bool IsOurs => Current is not null && Backup.IsOurs(Current.Bytes) && !IsOriginalLost();

    /// <summary>Whether there was no such file before us, and nobody has put anything into it since.</summary>
    public bool IsMade => Current is null || (IsOurs ? Original is null : IsStillMade);

    /// <summary>Whether the folder was there before us.</summary>
    public bool HadFolder => Directory.Exists(Path.GetDirectoryName(File)) && (Backup.Exists ? Backup.HadFolder : Current is null || !IsStillMade || MadeMark.Find(Text!) is { HadFolder: true });

    /// <summary>Whether the file is one that we made, though the state path that would tell was lost, or somebody changed comments or the ends of lines.</summary>
    private bool IsStillMade => Text is { } text && HostsFile.HasSection(text) && (!Backup.Exists || Original is null) && HostsFile.Without(text) is var rest
        && (MadeMark.Find(text) is { } mark ? mark == MadeMark.Of(rest, mark.HadFolder)
            : Backup.Exists ? MadeMark.Essence(rest).Length == 0
            : string.IsNullOrWhiteSpace(rest) || rest.StartsWith(HostsText.Copied, StringComparison.Ordinal));

    /// <summary>A text without what is ours, and what is to be said of that.</summary>
    /// <exception cref="InvalidDataException">Our marks are gone and the rest is not TOML; the message names file, line and column.</exception>
    public (string Text, string? Remark) Strip(string text)
    {
        if (HostsFile.HasSection(text))
        {
            return (HostsFile.Without(text), null);
        }

        var without = HostsFile.WithoutUnmarked(File, Backup.Exists ? HostsFile.Without(text) : text, Backup.Notes);
        return (without, without == text ? null : "the comments that mark Peili's hosts were missing, so the hosts were identified by their addresses");
    }

    /// <summary>The file's content without what is ours; as it is if nothing is.</summary>
    public byte[] Unmarked()
    {
        try
        {
            return Strip(Text!).Text is var text && text == Text ? Current!.Bytes : HostsFile.Encoding.GetBytes(text);
        }
        catch (InvalidDataException)
        {
            return Current!.Bytes;
        }
    }

    /// <summary>The file's own permissions: what we wrote a secret into is its owner's alone.</summary>
    public UnixFileMode OwnMode(FileContent current) =>
        Backup is { Exists: true, Original: { } original } && current.Mode == (UnixFileMode.UserRead | UnixFileMode.UserWrite) ? original.Mode : current.Mode;

    /// <summary>Returns true if the file has settings of its owner, and their backup is gone, cut short or has zeros.</summary>
    private bool IsOriginalLost()
    {
        var text = Text!;
        var rest = HostsFile.Without(text);
        var settings = MadeMark.Essence(rest);
        if (settings.Length == 0 || MadeMark.Find(text) is not null || rest.StartsWith(HostsText.Copied, StringComparison.Ordinal))
        {
            return false;
        }

        if (Original is null && !Backup.IsRecordCurrent && FirstReleaseFile.Matches(this, rest))
        {
            return false;
        }

        var saved = MadeMark.Essence(HostsFile.ReadText(Original?.Bytes ?? []));
        return saved != settings && (saved.Contains('\0') || settings.StartsWith(saved, StringComparison.Ordinal));
    }
}
