namespace Peili.Containerd.Hosts;

/// <summary>One list of hosts for containerd releases that are to ask different ones.</summary>
/// <param name="Hosts">The hosts of all releases, in order.</param>
/// <param name="Server">The last host of the first release.</param>
/// <param name="Newer">What the newest release is to ask.</param>
/// <param name="Missing">Files that are left out because they cannot be used, and not every release needs them.</param>
internal sealed record HostsUnion(IReadOnlyList<RegistryHost> Hosts, RegistryHost Server, HostsWanted Newer, IReadOnlyList<string> Missing)
{
    /// <summary>Unites the lists.</summary>
    /// <param name="wanted">The list of each release, the oldest first.</param>
    /// <param name="registry">The registry.</param>
    /// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
    public static HostsUnion Of(IReadOnlyList<HostsWanted> wanted, string registry, Func<string, string, bool> isUsable)
    {
        var hosts = new List<RegistryHost>();
        var missing = new List<string>();
        foreach (var list in wanted)
        {
            var at = 0;
            foreach (var host in list.Tables)
            {
                var found = hosts.FindIndex(other => other.Url == host.Url);
                if (found >= 0)
                {
                    hosts[found] = Unite(hosts[found], host, isUsable, missing);
                    at = Math.Max(at, found + 1);
                }
                else
                {
                    hosts.Insert(at++, host);
                }
            }
        }

        // A release that did not ask a host before us must not fail for its certificates.
        hosts = [.. hosts.Select(host => wanted.All(list => list.Tables.Any(other => other.Url == host.Url)) ? host : WithoutMissing(host, host.Files, isUsable, missing))];
        var server = wanted.Select(list => list.Server).Aggregate((one, other) => one.Endpoint(registry) == other.Endpoint(registry) && one.HasHeadersOf(other) ? Unite(one, other, isUsable, missing) : WithoutMissing(one, one.Files, isUsable, missing));
        server = server with { IsImplied = wanted.All(list => list.Server.IsImplied) };
        var knowsReferrers = wanted.All(list => list.Release.HasReferrersCapability);
        return new HostsUnion([.. hosts.Select(host => knowsReferrers ? host : WithoutReferrers(host))], server, wanted[^1], [.. missing.Distinct(StringComparer.Ordinal)]);
    }

    /// <summary>A release before 2.2 ignores a file with this capability. A host with no other one is asked for pushes, which never come.</summary>
    private static RegistryHost WithoutReferrers(RegistryHost host) => !host.Capabilities.Contains("referrers") ? host
        : host with { Capabilities = host.Capabilities.Count == 1 ? ["push"] : [.. host.Capabilities.Where(capability => capability != "referrers")] };

    /// <summary>A host without those of its files that cannot be used.</summary>
    /// <param name="host">The host.</param>
    /// <param name="files">The files that may be left out.</param>
    /// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
    /// <param name="missing">Receives those that are left out.</param>
    public static RegistryHost WithoutMissing(RegistryHost host, IEnumerable<string> files, Func<string, string, bool> isUsable, List<string> missing)
    {
        var mayGo = files.ToHashSet(StringComparer.Ordinal);
        var absent = host.Contents.Where(wanted => mayGo.Contains(wanted.File) && !isUsable(wanted.File, wanted.Content)).Select(wanted => wanted.File).ToHashSet(StringComparer.Ordinal);
        missing.AddRange(absent);
        return absent.Count == 0 ? host : host with
        {
            Authorities = [.. host.Authorities.Where(file => !absent.Contains(file))],
            Clients = [.. host.Clients.Where(client => !absent.Contains(client.Certificate) && !(client.Key is { } key && absent.Contains(key)))],
        };
    }

    /// <summary>One host that has what both need.</summary>
    /// <param name="one">A host.</param>
    /// <param name="other">The same host with other settings.</param>
    /// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>.</param>
    /// <param name="missing">Receives the files that are left out because they cannot be used, and only one of both needs them.</param>
    public static RegistryHost Unite(RegistryHost one, RegistryHost other, Func<string, string, bool> isUsable, List<string> missing)
    {
        var both = one with
        {
            Capabilities = [.. one.Capabilities.Where(capability => other.Capabilities.Count == 0 || other.Capabilities.Contains(capability))],
            SkipVerify = one.SkipVerify == true ? true : other.SkipVerify ?? one.SkipVerify,
            Authorities = [.. one.Authorities.Union(other.Authorities)],
            Clients = [.. one.Clients.Union(other.Clients)],
            Headers = one.Headers.UnionBy(other.Headers, header => header.Key).ToDictionary(StringComparer.Ordinal),
            DialTimeout = one.DialTimeout ?? other.DialTimeout,
        };

        // Where both have a file, both fail without it, as before.
        return WithoutMissing(both, one.Files.Except(other.Files).Concat(other.Files.Except(one.Files)), isUsable, missing);
    }
}
