namespace Peili.Containerd.Configuration;

/// <summary>What containerd's CRI plugin does with images and registries.</summary>
public sealed record ImageSettings
{
    /// <summary>The folders with hosts.toml files, colons between them; empty when none is read.</summary>
    public required Setting<string> ConfigPath { get; init; }

    /// <summary>Whether layers may go once they are unpacked.</summary>
    public required Setting<bool> DiscardUnpackedLayers { get; init; }

    /// <summary>Whether the CRI plugin is told to pull by itself instead of through the transfer service.</summary>
    public required Setting<bool> UseLocalImagePull { get; init; }

    /// <summary>Whether snapshotters are not told which image a layer belongs to.</summary>
    public required Setting<bool> DisableSnapshotAnnotations { get; init; }

    /// <summary>How many layers of an image are fetched at once.</summary>
    public required Setting<long> MaxConcurrentDownloads { get; init; }

    /// <summary>Whether the file system is synced after a pull.</summary>
    public required Setting<bool> ImagePullWithSyncFs { get; init; }

    /// <summary>Who unpacks layers.</summary>
    public required Setting<string> Snapshotter { get; init; }

    /// <summary>The image of every pod's sandbox container; null if the configuration leaves it to the release's default.</summary>
    public string? SandboxImage { get; init; }

    /// <summary>The registries with a deprecated <c>registry.mirrors</c> table.</summary>
    public required IReadOnlyList<Setting<string>> Mirrors { get; init; }

    /// <summary>The registries with a deprecated <c>registry.configs</c> table.</summary>
    public required IReadOnlyList<Setting<string>> Configs { get; init; }

    /// <summary>The registries among them whose table has TLS settings.</summary>
    public required IReadOnlyList<Setting<string>> ConfigsWithTls { get; init; }

    /// <summary>The registries with a deprecated <c>registry.auths</c> table.</summary>
    public required IReadOnlyList<Setting<string>> Auths { get; init; }

    /// <summary>The hosts, with their ports, for which <c>registry.configs</c> or <c>registry.auths</c> has an account.</summary>
    public IReadOnlyList<string> AccountHosts { get; init; } = [];

    /// <summary>The headers of <c>registry.headers</c>, which containerd adds to every request.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>A setting of another type than containerd wants, for which it does not start; null if there is none.</summary>
    public required Setting<string>? WrongType { get; init; }

    /// <summary>The folders of <see cref="ConfigPath"/>.</summary>
    public IReadOnlyList<string> HostsDirectories => ConfigPath.Value.Split(':', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether a release pulls images through its transfer service with these settings.</summary>
    public bool PullsByTransfer(ReleaseNumber release) => release.PullsByTransfer && LocalPullCause is null;

    /// <summary>The first setting that keeps pulls from the transfer service; null when none does.</summary>
    public string? LocalPullCause => this switch
    {
        { UseLocalImagePull.Value: true } => "use_local_image_pull",
        { DiscardUnpackedLayers.Value: true } => "discard_unpacked_layers",
        { DisableSnapshotAnnotations.Value: false } => "disable_snapshot_annotations = false",
        { MaxConcurrentDownloads.Value: not DefaultConcurrentDownloads } => "max_concurrent_downloads",
        { ImagePullWithSyncFs.Value: true } => "image_pull_with_sync_fs",
        { Mirrors.Count: > 0 } => "registry.mirrors",
        { Configs.Count: > 0 } => "registry.configs",
        { Auths.Count: > 0 } => "registry.auths",
        _ => null,
    };

    /// <summary>Whether there is a colon in <see cref="ConfigPath"/>.</summary>
    public bool IsList => ConfigPath.Value.Contains(':');

    /// <summary>Whether hosts.toml files are read at all: the transfer service takes a list of folders for one folder's name.</summary>
    public bool ReadsHosts(ReleaseNumber release) => HostsDirectories.Count > 0 && ListIgnoredBy(release) is null;

    /// <summary>Returns <see cref="ConfigPath"/> if it is a list that a release takes for one path; otherwise null.</summary>
    public string? ListIgnoredBy(ReleaseNumber release) => IsList && PullsByTransfer(release) ? ConfigPath.Value : null;

    private const long DefaultConcurrentDownloads = 3;

    /// <summary>Reads the CRI plugin's table of version 1 and 2.</summary>
    internal static ImageSettings FromCri(SettingTable? cri) =>
        From(cri, cri?.Table("containerd")) with { SandboxImage = cri?.Text("sandbox_image").Value };

    /// <summary>Reads the images plugin's table of version 3 and newer.</summary>
    internal static ImageSettings FromImages(SettingTable? images) =>
        From(images, images) with { SandboxImage = images?.Table("pinned_images")?.Text("sandbox").Value };

    /// <summary>The keys of <c>registry.auths</c> are URLs.</summary>
    private static string[] ReadAccountHosts(SettingTable registry)
    {
        var configured = registry.Names("configs").Where(host => registry.Table("configs")!.Table(host.Value)?.Table("auth") is not null);
        return [.. configured.Concat(registry.Names("auths")).Select(host => host.Value.Split("://")[^1].Split('/')[0])];
    }

    private static ImageSettings From(SettingTable? top, SettingTable? storage)
    {
        top ??= new SettingTable();
        storage ??= new SettingTable();
        var registry = top.Table("registry") ?? new SettingTable();
        return new ImageSettings
        {
            ConfigPath = registry.Text("config_path") is { Value: { } path, Source: var source } ? new(path, source) : new(string.Empty, null),
            DiscardUnpackedLayers = storage.Flag("discard_unpacked_layers", otherwise: false),
            UseLocalImagePull = top.Flag("use_local_image_pull", otherwise: false),
            DisableSnapshotAnnotations = storage.Flag("disable_snapshot_annotations", otherwise: true),
            MaxConcurrentDownloads = top.Number("max_concurrent_downloads", DefaultConcurrentDownloads),
            ImagePullWithSyncFs = top.Flag("image_pull_with_sync_fs", otherwise: false),
            Snapshotter = storage.Text("snapshotter") is { Value: { Length: > 0 } snapshotter, Source: var at } ? new(snapshotter, at) : new("overlayfs", null),
            Mirrors = registry.Names("mirrors"),
            Configs = registry.Names("configs"),
            ConfigsWithTls = [.. registry.Names("configs").Where(config => registry.Table("configs")?.Table(config.Value)?.Table("tls") is not null)
                .Select(config => config with { Source = registry.Table("configs")!.Table(config.Value)!.SourceOf("tls") })],
            Auths = registry.Names("auths"),
            AccountHosts = ReadAccountHosts(registry),
            Headers = registry.Table("headers") is { } headers
                ? [.. headers.Keys.SelectMany(name => headers.Texts(name).Select(value => KeyValuePair.Create(name, value)))]
                : [],
            WrongType = top.Wrong<SettingTable>("registry", "a table") ?? registry.Wrong<string>("config_path", "one text, such as \"/etc/containerd/certs.d\"")
                ?? storage.Wrong<bool>("discard_unpacked_layers", "true or false, without quotes") ?? storage.Wrong<string>("snapshotter", "a text")
                ?? top.Wrong<long>("max_concurrent_downloads", "a number, without quotes"),
        };
    }
}
