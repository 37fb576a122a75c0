using System.Globalization;
using System.Net;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Reads a node's /etc/hosts and /etc/resolv.conf, as Go's resolver does. Lines that it cannot use are skipped.</summary>
internal static class ResolverFiles
{
    private const int MaxServers = 3;
    private const int MaxDots = 15;

    /// <summary>Returns the addresses of a name in a hosts file, in their order.</summary>
    public static IPAddress[] FindInHosts(string hosts, string name) =>
    [
        .. ReadFields(hosts)
            .Where(fields => fields.Skip(1).Any(alias => alias.TrimEnd('.').Equals(name.TrimEnd('.'), StringComparison.OrdinalIgnoreCase)))
            .Select(fields => ParseAddress(fields[0])).OfType<IPAddress>(),
    ];

    /// <summary>Returns the name servers of a resolv.conf. Without any, the node itself is asked.</summary>
    public static IPAddress[] ReadServers(string resolvConf)
    {
        var listed = ReadFields(resolvConf).Where(fields => fields is ["nameserver", _, ..]).Select(fields => ParseAddress(fields[1]));
        IPAddress[] servers = [.. listed.OfType<IPAddress>().Take(MaxServers)];
        return servers.Length > 0 ? servers : [IPAddress.Loopback];
    }

    /// <summary>Returns the full names that are tried for a name, in their order.</summary>
    public static IReadOnlyList<string> ListCandidates(string resolvConf, string name)
    {
        if (name.EndsWith('.'))
        {
            return [name];
        }

        var lines = ReadFields(resolvConf).ToList();
        var domains = lines.FindLast(fields => fields[0] is "search" or "domain")?[1..] ?? [];
        var qualified = domains.Select(domain => domain.Trim('.')).Where(domain => domain.Length > 0).Select(domain => $"{name}.{domain}.");
        var option = lines.Where(fields => fields[0] == "options").SelectMany(fields => fields)
            .LastOrDefault(field => field.StartsWith("ndots:", StringComparison.Ordinal));
        var minDots = int.TryParse(option?["ndots:".Length..], CultureInfo.InvariantCulture, out var dots) ? Math.Min(dots, MaxDots) : 1;
        return name.AsSpan().Count('.') >= minDots ? [$"{name}.", .. qualified] : [.. qualified, $"{name}."];
    }

    private static IEnumerable<string[]> ReadFields(string text) => text.Split('\n')
        .Select(line => line.Split('#')[0].Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries))
        .Where(fields => fields.Length > 0);

    /// <summary>.NET also takes a single number for an address.</summary>
    private static IPAddress? ParseAddress(string text) =>
        (text.Contains(':') || text.AsSpan().Count('.') == 3) && IPAddress.TryParse(text, out var address) ? address : null;
}
