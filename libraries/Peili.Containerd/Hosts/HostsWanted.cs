using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>The hosts that a registry's file must have a containerd release ask.</summary>
/// <param name="Release">The release.</param>
/// <param name="Hosts">The hosts in order; the last is the one that <c>server</c> names.</param>
internal sealed record HostsWanted(ReleaseNumber Release, IReadOnlyList<RegistryHost> Hosts)
{
    /// <summary>The hosts that need a table.</summary>
    public IEnumerable<RegistryHost> Tables => Hosts.SkipLast(1);

    /// <summary>The last host.</summary>
    public RegistryHost Server => Hosts[^1];

    /// <summary>Whether the release, given this text, asks these hosts in this order.</summary>
    /// <param name="text">The text of a hosts.toml.</param>
    /// <param name="folder">Its folder.</param>
    /// <param name="registry">The registry.</param>
    /// <param name="isUsable">Whether a file has what containerd looks for in it: the second text, of <see cref="CertificateFiles"/>. One that is missing makes every pull fail, so that the text must not add any.</param>
    public bool IsMetBy(string text, string folder, string registry, Func<string, string, bool> isUsable)
    {
        try
        {
            var read = HostsReader.Read(HostsFile.Encoding.GetBytes(text), folder, Release);
            return read.Count == Hosts.Count
                && read.Zip(Hosts).All(pair => pair.First.Covers(pair.Second, registry) && pair.First.Contents.ExceptBy(pair.Second.Files, wanted => wanted.File).All(wanted => isUsable(wanted.File, wanted.Content)));
        }
        catch (HostsRefusedException)
        {
            return false;
        }
    }

    /// <summary>Whether the release, given this text, asks the same URLs in the same order, with the same headers, whatever other settings and whatever others between them.</summary>
    /// <param name="text">The text of a hosts.toml.</param>
    /// <param name="folder">Its folder.</param>
    /// <param name="registry">The registry.</param>
    public bool Asks(string text, string folder, string registry)
    {
        try
        {
            var found = 0;
            foreach (var host in HostsReader.Read(HostsFile.Encoding.GetBytes(text), folder, Release))
            {
                found += found < Hosts.Count && IsAskedAs(host, Hosts[found]) ? 1 : 0;
            }

            return found == Hosts.Count;

            // A host with http:// that has certificates is asked by https first.
            bool IsAskedAs(RegistryHost host, RegistryHost wanted) => host.Endpoint(registry) is var endpoint && endpoint == wanted.Endpoint(registry)
                && host.HasSameHeadersAs(wanted) && (host.IsSecured == wanted.IsSecured || !endpoint.StartsWith("http://", StringComparison.Ordinal));
        }
        catch (HostsRefusedException)
        {
            return false;
        }
    }
}
