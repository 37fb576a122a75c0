using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>The hosts that a containerd release asks for a registry, and where it has them from.</summary>
/// <param name="Folder">The folder that counts; null if no certs.d has one for the registry.</param>
/// <param name="Hosts">
/// The hosts in the order in which they are tried. The last is <c>server</c>, by default the registry itself; k3s has no default.
/// </param>
/// <param name="Ignored">Why the folder's hosts.toml is ignored; null if it is read, or absent.</param>
/// <param name="Fault">Why every pull of the registry fails; null if none of what is configured prevents it.</param>
public sealed record HostsInForce(HostsFolder? Folder, IReadOnlyList<RegistryHost> Hosts, string? Ignored, string? Fault)
{
    /// <summary>
    /// The hosts that the file declares. Unlike <see cref="Hosts"/>, they end with the server even if the release skips it.
    /// </summary>
    internal IReadOnlyList<RegistryHost> Declared { get; init; } = Hosts;

    /// <summary>True if the release skips the registry, because the file has no <c>server</c> key.</summary>
    public bool SkipsRegistry => Declared.Count > Hosts.Count;

    /// <summary>Returns the position of the agent among <see cref="Hosts"/>; -1 if containerd does not ask it.</summary>
    public int IndexOf(Uri agent) => Hosts.ToList().FindIndex(host => host.IsAt(agent));

    /// <summary>The reason why some builds of a release ignore a hosts.toml that others read, or crash on it; null if all builds agree.</summary>
    /// <param name="file">The file's name, for messages.</param>
    /// <param name="toml">Its content.</param>
    /// <param name="release">The containerd release.</param>
    public static string? FindDoubt(string file, ReadOnlySpan<byte> toml, ReleaseNumber release)
    {
        if (!release.TomlSyntaxDependsOnBuild || !TomlDocument.TryParse(toml, out var document, out _))
        {
            return null;
        }

        var builds = $"most builds of containerd before {HostsBehavior.FirstWithNewerToml.Major}.{HostsBehavior.FirstWithNewerToml.Minor}";
        return (document.NewerSyntax ?? document.BrokenTable) is { } newer ? $"{TomlFault.In(file, newer).Message}: {builds} ignore the whole file for it"
            : HostsDocument.Parse(file, document.ToString()).LateSkipVerify is { } place ? $"{place}: skip_verify is not the first dotted key of its host: {builds} crash on it, at every pull"
            : null;
    }

    /// <summary>Finds the hosts of a registry as containerd does: the first folder that exists counts alone, and nothing is merged.</summary>
    /// <param name="roots">The folders that <c>config_path</c> names.</param>
    /// <param name="registry">The registry, such as <c>docker.io</c> or <c>registry.example:5000</c>; <see cref="HostsDirectory.Default"/> for one without a folder of its own.</param>
    /// <param name="release">The containerd release.</param>
    /// <param name="open">Reads a folder; null if there is none.</param>
    public static HostsInForce Find(IEnumerable<string> roots, string registry, ReleaseNumber release, Func<string, HostsFolder?> open)
    {
        var folder = roots.SelectMany(root => Names(registry).Select(name => $"{root.TrimEnd('/')}/{name}")).Select(open).FirstOrDefault(found => found is not null);
        return folder is null ? new HostsInForce(null, [new RegistryHost(string.Empty)], null, null) : Read(folder, release);
    }

    /// <summary>Reads a folder as containerd does.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="release">The containerd release.</param>
    public static HostsInForce Read(HostsFolder folder, ReleaseNumber release)
    {
        if (folder.Fault is not null)
        {
            return new HostsInForce(folder, [], null, folder.Fault);
        }

        if (folder.Toml is not { Length: > 0 } toml)
        {
            return new HostsInForce(folder, [Docker(folder)], null, null);
        }

        try
        {
            var declared = HostsReader.Read(toml, folder.Path, release);
            return new HostsInForce(folder, [.. declared.Where(host => host.IsAskedBy(release))], null, null) { Declared = declared };
        }
        catch (HostsRefusedException exception)
        {
            return new HostsInForce(folder, exception.IsFatal ? [] : [Docker(folder)], exception.Message, exception.IsFatal ? exception.Message : null);
        }
    }

    /// <summary>The reason why every pull of the registry fails, which can also be a file of certificates that is missing or holds none; null if nothing here prevents a pull.</summary>
    /// <param name="host">The host with the files.</param>
    /// <param name="isSeen">Whether this process sees a file of the host; null if it sees all of them.</param>
    public string? FindFault(HostRoot host, Func<string, bool>? isSeen = null)
    {
        RegistryHost[] hosts = [.. Hosts, .. Hosts.SelectMany(one => one.Nameless)];
        return Fault ?? hosts.SelectMany(one => one.Contents).Where(wanted => isSeen?.Invoke(wanted.File) != false)
            .Select(wanted => CertificateFiles.FindFault(host, wanted.File, wanted.Content)).FirstOrDefault(fault => fault is not null);
    }

    /// <summary>The names of the folders that count for a registry, in containerd's order.</summary>
    public static IEnumerable<string> Names(string registry)
    {
        if (registry != HostsDirectory.Default)
        {
            if (registry.LastIndexOf(':') is > 0 and var colon)
            {
                yield return $"{registry[..colon]}_{registry[(colon + 1)..]}_";
            }

            yield return registry;
        }

        yield return HostsDirectory.Default;
    }

    /// <summary>Without a hosts.toml the registry itself is asked, with the certificates that Docker would use.</summary>
    private static RegistryHost Docker(HostsFolder folder) => new(string.Empty)
    {
        Authorities = [.. folder.Others.Where(name => name.EndsWith(".crt", StringComparison.Ordinal)).Select(name => $"{folder.Path}/{name}")],
        Clients = [.. folder.Others.Where(name => name.EndsWith(".cert", StringComparison.Ordinal)).Select(name => Client(folder, name))],
    };

    private static ClientCertificate Client(HostsFolder folder, string name) =>
        new($"{folder.Path}/{name}", $"{name[..^".cert".Length]}.key" is var key && folder.Others.Contains(key) ? $"{folder.Path}/{key}" : null);
}
