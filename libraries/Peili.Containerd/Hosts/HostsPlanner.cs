using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>Decides what a registry's hosts.toml is to be: what containerd asks without us, with our hosts in front.</summary>
/// <param name="settings">The hosts to write.</param>
/// <param name="withoutUs">Finds what a release asks for a registry without us.</param>
/// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
/// <param name="warnings">Receives what an administrator should know, a line each.</param>
internal sealed class HostsPlanner(HostsSettings settings, Func<string, ReleaseNumber, HostsInForce> withoutUs, Func<string, string, bool> isUsable, List<string> warnings)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Everyone = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>The edit of a registry's file; null if nothing has to change.</summary>
    /// <param name="existing">The registry's folder.</param>
    /// <param name="folder">The folder, as the host names it.</param>
    /// <exception cref="InvalidDataException">The file cannot be edited, or no containerd reads it; the message says where and why.</exception>
    public HostsEdit? Plan(ExistingHosts existing, string folder)
    {
        var registry = HostsFile.RegistryOf(existing.Folder);
        RegistryHost[] ours = [.. settings.HostsOf(registry).Select(host => host.ToHost())];
        var server = settings.Servers.GetValueOrDefault(registry)?.ToHost();
        if (ours.Length == 0 && server is null)
        {
            return null;
        }

        if (existing.IsMade && PortAlias.RegistryOf(registry) is { } aliased
            && FindAliased(aliased) is { } lists && IsAliasNeeded(lists, aliased))
        {
            return PlanAlias(existing, folder, aliased, lists, ours);
        }

        var found = settings.Releases.Select(release => withoutUs(registry, release)).ToArray();
        if (found[0].Folder is { Fault: { } fault })
        {
            throw new InvalidDataException(fault);
        }

        var others = existing.IsMade ? null : Strip(existing);
        ours = settings.ReplaceExisting ? ours : [.. ours.Select(host => AsNamedIn(found, host))];
        if (others is not null && HostsSettings.AllReleases.Select(release => withoutUs(registry, release).Ignored).ToArray() is var ignored && ignored.All(reason => reason is not null))
        {
            // The newest release has the reason that a host table does not remove.
            throw new InvalidDataException(ignored[^1]);
        }

        var replaced = settings.ReplaceExisting && others is not null;
        var missing = new List<string>();
        var hosts = found.Zip(settings.Releases, (list, release) => Hosts(
            others is null ? list.Declared : IgnoredServer.Include(list, release, registry, isUsable, missing),
            (replaced || others is null) && !list.SkipsRegistry ? server : null,
            replaced)).ToArray();
        var wanted = hosts.Zip(settings.Releases, (list, release) =>
            new HostsWanted(release, HostsOrder.Arrange(registry, ours, list, settings.Upstream))).ToList();
        var kept = (replaced ? [] : found.SelectMany(list => list.Declared.SkipLast(1)))
            .DistinctBy(host => host.Url, StringComparer.Ordinal).ToDictionary(host => host.Url, StringComparer.Ordinal);
        warnings.AddRange(others is null ? [] : found.Select(list => list.Ignored).OfType<string>().Distinct(StringComparer.Ordinal));
        warnings.AddRange(ours.Where(host => kept.ContainsKey(host.Url)).Select(host => $"{kept[host.Url].Place}: [host.\"{host.Url}\"] is there already, and stays as and where it is"));
        var added = wanted.SelectMany(list => list.Tables).Select(host => host.Url).Where(url => !kept.ContainsKey(url)).ToHashSet(StringComparer.Ordinal);
        var replacesServer = wanted[^1].Server.Endpoint(registry) != hosts[^1][^1].Endpoint(registry);
        var writer = new HostsWriter(existing, folder, registry, wanted, added, replacesServer, isUsable);
        var source = found[^1].Folder?.Path;
        var after = others is null ? writer.Create(source == folder ? null : source) : replaced ? writer.Replace(others) : writer.Edit(others);
        warnings.AddRange(missing.Select(writer.Missing).Concat(writer.Warnings).Distinct(StringComparer.Ordinal));
        string[] doubts = [.. FindDoubts(existing.File, HostsFile.Encoding.GetBytes(after))];

        // Written anew, it has no such syntax, so what it says counts from now on.
        warnings.AddRange(doubts.Length > 0 || found[^1] is not { Ignored: null, Folder: { Toml: { } before, Path: var from } } ? doubts : FindDoubts($"{from}/{HostsFolder.FileName}", before));

        // If the marks get lost, only the agent's entry tells its mirrors from the same ones of the owner.
        var isAmbiguous = settings.Author == HostsAuthor.Serve && !settings.HostsOf(registry).Any(host => host.IsAgent);
        return Edit(existing, others, after, isAmbiguous ? [] : [.. ours.Select(host => host.Url).Except(kept.Keys)]);
    }

    /// <summary>The <see cref="PortAlias"/> that a registry needs; null if it needs none. Warns of hosts that it may not have.</summary>
    public string? FindAlias(string registry)
    {
        if (FindAliased(registry) is not { } lists)
        {
            return null;
        }

        var alias = PortAlias.Of(registry);
        foreach (var host in lists[^1].Declared.Where(host => !PortAlias.MayHave(host, registry)))
        {
            warnings.Add(
                $"nerdctl does not use {host.Url} for {registry}, because it has no verified TLS. To allow it, copy the folder to {alias}");
        }

        return IsAliasNeeded(lists, registry) ? alias : null;
    }

    /// <summary>The settings of a registry that only our default hides from nerdctl, for each release; null if there are none.</summary>
    private HostsInForce[]? FindAliased(string registry)
    {
        if (!settings.PortAliases || settings.ReplaceExisting || !settings.Registries.Contains(HostsDirectory.Default))
        {
            return null;
        }

        if (PortAlias.Of(registry) is not { } alias || settings.Servers.ContainsKey(alias)
            || withoutUs(alias, settings.Releases[0]).Folder is not null)
        {
            return null;
        }

        HostsInForce[] lists = [.. settings.Releases.Select(release => withoutUs(registry, release))];
        return lists.All(list => list is { Folder: not null, Fault: null }) ? lists : null;
    }

    private static bool IsAliasNeeded(HostsInForce[] lists, string registry) =>
        lists.Any(list => PortAlias.IsNeeded(PortAlias.Select(list.Declared, registry), registry));

    private HostsEdit? PlanAlias(ExistingHosts existing, string folder, string registry, HostsInForce[] lists, RegistryHost[] ours)
    {
        var hosts = lists.Select(list => PortAlias.Select(list.Declared, registry)).ToArray();
        var wanted = hosts.Zip(settings.Releases, (list, release) =>
            new HostsWanted(release, HostsOrder.Arrange(registry, ours, list, settings.Upstream))).ToList();
        var kept = hosts.SelectMany(list => list.SkipLast(1)).Select(host => host.Url);
        var added = ours.Select(host => host.Url).Except(kept).ToHashSet(StringComparer.Ordinal);
        var replacesServer = wanted[^1].Server.Endpoint(registry) != hosts[^1][^1].Endpoint(registry);
        var writer = new HostsWriter(existing, folder, registry, wanted, added, replacesServer, isUsable);
        var after = writer.Create(lists[^1].Folder!.Path, "for nerdctl, which reads this folder first");
        return Edit(existing, null, after, [.. ours.Select(host => host.Url)]);
    }

    /// <summary>What a registry's file must have so that containerd goes on with what another folder has; null if none of these has anything for it.</summary>
    /// <param name="existing">The registry's folder.</param>
    /// <param name="folder">The folder, as the host names it.</param>
    public HostsCopy? Copy(ExistingHosts existing, string folder)
    {
        var registry = HostsFile.RegistryOf(existing.Folder);
        var found = settings.Releases.Select(release => withoutUs(registry, release)).ToArray();
        if (found[0] is not { Fault: null, Folder.Path: { } source } || !settings.FurtherFolders.Contains(Path.GetDirectoryName(source)!))
        {
            return null;
        }

        var writer = new HostsWriter(existing, folder, registry, [.. found.Zip(settings.Releases, (list, release) =>
            new HostsWanted(release, list.Declared))], new HashSet<string>(), replacesServer: false, isUsable);
        var text = writer.Copy(source);
        return new HostsCopy($"{folder}/{HostsFolder.FileName}", source, HostsFile.Encoding.GetBytes(text), IsSecret(text) ? OwnerOnly : Everyone);
    }

    /// <summary>
    /// Returns the agent by plain HTTP if the owner's hosts name it so. With a second entry, containerd would ask it twice for each miss.
    /// </summary>
    private static RegistryHost AsNamedIn(HostsInForce[] found, RegistryHost host)
    {
        var plain = host.Url.Replace("https://", "http://", StringComparison.Ordinal);
        var owners = found.SelectMany(list => list.Declared.SkipLast(1));
        var isNamed = host.InlineCertificate is not null && owners.Any(other => other.Url == plain);
        return isNamed ? host with { Url = plain, InlineCertificate = null } : host;
    }

    /// <summary>Headers carry secrets, ours and those that were copied.</summary>
    private static bool IsSecret(string text) => text.Contains("header", StringComparison.Ordinal);

    private static IReadOnlyList<RegistryHost> Hosts(IReadOnlyList<RegistryHost> found, RegistryHost? server, bool replaced)
    {
        // k3s disables the default endpoint by leaving out the server key. Replacing its mirrors must not enable the registry.
        var registry = new RegistryHost(string.Empty) { IsImplied = found is [.., { IsImplied: true }] };
        IReadOnlyList<RegistryHost> hosts = replaced || found.Count == 0 ? [registry] : found;
        return server is null ? hosts : [.. hosts.SkipLast(1), server];
    }

    private IEnumerable<string> FindDoubts(string file, byte[] toml) =>
        settings.Releases.Select(release => HostsInForce.FindDoubt(file, toml, release)).OfType<string>().Distinct(StringComparer.Ordinal);

    private string Strip(ExistingHosts existing)
    {
        var (text, remark) = existing.Strip(existing.Text!);
        if (remark is not null)
        {
            warnings.Add($"{existing.File}: {remark}");
        }

        return text;
    }

    private static HostsEdit? Edit(ExistingHosts existing, string? others, string after, string[] notes)
    {
        var isSecret = after != others && IsSecret(after);
        var own = existing.Current is not { } current ? Everyone : existing.IsOurs ? existing.Backup.Original?.Mode ?? Everyone : existing.OwnMode(current);
        var wanted = new FileContent(HostsFile.Encoding.GetBytes(after), isSecret ? OwnerOnly : own);
        if (existing.Current is { } now && now.Mode == wanted.Mode && now.Bytes.AsSpan().SequenceEqual(wanted.Bytes) && (existing.IsOurs || after == others))
        {
            return null;
        }

        var original = others is null || existing.IsOurs ? null : existing.Text == others ? existing.Current : new FileContent(HostsFile.Encoding.GetBytes(others), own);
        return new HostsEdit(new FileEdit(existing.File, existing.Current, original, wanted, existing.Backup, notes) { HadFolder = existing.HadFolder }, existing.Text, after);
    }
}
