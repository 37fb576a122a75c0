namespace Peili.Containerd.Hosts;

/// <summary>Writes a hosts.toml that has each containerd release ask what it is to ask, and changes no more of the text than that needs.</summary>
/// <param name="existing">The registry's folder.</param>
/// <param name="folder">The folder, as the host names it.</param>
/// <param name="registry">The registry.</param>
/// <param name="wanted">The hosts that each release is to ask, the oldest release first.</param>
/// <param name="added">The URLs of the hosts that are in force only through us.</param>
/// <param name="replacesServer">Whether the last host is one of them.</param>
/// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
internal sealed class HostsWriter(
    ExistingHosts existing, string folder, string registry, IReadOnlyList<HostsWanted> wanted, IReadOnlySet<string> added, bool replacesServer, Func<string, string, bool> isUsable)
{
    private readonly HostsUnion _union = HostsUnion.Of(wanted, registry, isUsable);

    /// <summary>What an administrator should know of the text, a line each.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The last host. Where nothing else is named, the registry itself is, so that people see it.</summary>
    private RegistryHost Last =>
        _union.Server is { Url.Length: 0, IsImplied: false } && registry != HostsDirectory.Default && !HostsDirectory.IsLoopback(registry)
        && existing.Folder != PortAlias.Of(registry)
        ? _union.Server with { Url = RegistryHost.DefaultUrl(registry) }
        : _union.Server;

    /// <summary>What an administrator should know of a file that is left out.</summary>
    public string Missing(string file) => $"{existing.File}: {file} does not exist, or is no certificate or key, and is left out; every pull of the registry would fail";

    /// <summary>The text of a file that there was not before us. All but our hosts is outside the marks, and stays if somebody edits the file.</summary>
    /// <param name="source">The other folder that the rest is copied from; null if there is none.</param>
    /// <param name="reason">The reason for that copy.</param>
    public string Create(string? source, string reason = "which this folder hides")
    {
        var copied = (source is null ? string.Empty : $"{HostsText.Copied}{source}, {reason}.\n")
            + (replacesServer ? string.Empty : Server(Last)) + Tables(_union.Hosts.Where(host => !IsAdded(host)));
        return With(copied, MarkOf(copied)) is var text && IsMet(text) ? text : Divided(string.Empty, MarkOf(string.Empty));
    }

    /// <summary>The text of a file that has containerd ask what it asks now, with nothing of ours.</summary>
    /// <param name="source">The folder that it is copied from.</param>
    public string Copy(string source) =>
        $"# Copied by peili-agent from {source}, because config_path does not name that folder any more.\n{Server(Last)}{(_union.Hosts.Count == 0 ? "[host]\n" : Tables(_union.Hosts))}";

    /// <summary>The text of a file that was there before us, with our hosts in front. What is in their way is disabled.</summary>
    /// <param name="others">Its text without us.</param>
    public string Edit(string others) => IsMet(others) ? others : TryInsert(others) ?? Replace(others);

    /// <summary>The text with all that was there disabled.</summary>
    /// <param name="others">Its text without us.</param>
    public string Replace(string others)
    {
        var disabled = string.Join('\n', others.Split('\n').Select(HostsText.Disable));
        var text = HostsFile.With(existing.File, disabled, Server(Last), Tables(_union.Hosts), string.Empty);
        return IsMet(text) ? text : Divided(disabled);
    }

    private string? TryInsert(string others)
    {
        try
        {
            var text = With(replacesServer ? HostsDocument.Parse(existing.File, others).WithoutServer() : others);
            return IsMet(text) ? text : null;
        }
        catch (InvalidDataException)
        {
            // Only one of the releases reads the text.
            return null;
        }
    }

    /// <summary>Without it, a file that has nothing outside our marks is taken for new, with its folder.</summary>
    private string MarkOf(string rest) => rest.Length > 0 || existing.HadFolder ? MadeMark.Of(rest, existing.HadFolder).Line : string.Empty;

    private string With(string kept, string mark = "") => HostsFile.With(
        existing.File, kept, mark + (replacesServer ? Server(Last) : MissingServerKey(kept)), Tables(_union.Hosts.TakeWhile(IsAdded)),
        Tables(_union.Hosts.SkipWhile(IsAdded).Where(IsAdded)));

    /// <summary>
    /// k3s asks the registry of a file without hosts. With our hosts in the file, it does so only if there is a server key.
    /// </summary>
    private string MissingServerKey(string kept) =>
        _union.Server.IsImplied || HostsDocument.Parse(existing.File, kept).HasServerKey
            ? string.Empty
            : HostsText.ServerKey(_union.Server);

    private bool IsAdded(RegistryHost host) => added.Contains(host.Url);

    /// <summary>The text for releases that are to ask different hosts, or that cannot read the same headers.</summary>
    private string Divided(string disabled, string mark = "")
    {
        var older = wanted.Where(list => list.Release.HasLegacyHostsParser)
            .SelectMany(list => list.Tables).Select(host => host.Url).ToHashSet(StringComparer.Ordinal);
        bool IsOld(RegistryHost host) => older.Count == 0 || older.Contains(host.Url);
        var newer = wanted.Any(list => !list.Release.HasLegacyHostsParser)
            ? _union.Newer.Tables.Select(host => host.Url).ToHashSet(StringComparer.Ordinal)
            : [];
        var isOneServer = _union.Server.Endpoint(registry) == _union.Newer.Server.Endpoint(registry) && _union.Server.HasHeadersOf(_union.Newer.Server);
        var server = isOneServer ? (Keys: string.Empty, Headers: string.Empty) : HostsText.ServerOfContainerd2(_union.Newer.Server, folder);
        var text = disabled + (disabled.Length > 0 && !disabled.EndsWith('\n') ? "\n" : string.Empty) + HostsText.Section(
            mark + "# containerd 1 and 2 read these keys differently: 2 asks only hosts with a header of their own.\n"
            + HostsText.Server(_union.Server, folder) + server.Keys
            + string.Concat(_union.Hosts.Where(IsOld).Select(host => HostsText.Dotted(host, folder)))
            + HostsText.ServerHeader(_union.Server) + server.Headers
            + string.Concat(_union.Hosts.Where(host => newer.Contains(host.Url)).Select(host => IsOld(host) ? HostsText.Header(host) : HostsText.HostOfContainerd2(host, folder))));
        Warnings.AddRange(_union.Missing.Select(Missing));

        foreach (var list in wanted.Where(list => !list.Asks(text, folder, registry)))
        {
            Warnings.Add($"{existing.File}: containerd {list.Release.Major} will not ask the same hosts as before; set --containerd-version to the release of this node");
        }

        return text;
    }

    private string Server(RegistryHost server) => HostsText.Server(server, folder) + HostsText.ServerHeader(server);

    private string Tables(IEnumerable<RegistryHost> hosts) => string.Concat(hosts.Select(host => HostsText.Host(host, folder)));

    private bool IsMet(string text) => wanted.All(list => list.IsMetBy(text, folder, registry, isUsable));
}
