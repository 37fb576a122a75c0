using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Peili.Shared;

/// <summary>The destinations that <c>NO_PROXY</c> names, as Go reads it: names with their subdomains, addresses, networks, each with a port or without, or <c>*</c>.</summary>
internal sealed class ProxyBypass
{
    private readonly bool _isEverything;
    private readonly List<IPNetwork> _networks = [];
    private readonly List<(IPAddress Address, string Port)> _addresses = [];
    private readonly List<(string Suffix, bool IncludesName, string Port)> _names = [];

    public ProxyBypass(string text)
    {
        foreach (var entry in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(entry => entry.ToLowerInvariant()))
        {
            if (entry == "*")
            {
                _isEverything = true;
            }
            else if (TryNetwork(entry) is { } network)
            {
                _networks.Add(network);
            }
            else
            {
                Add(entry);
            }
        }
    }

    /// <summary>Whether a request goes to its destination directly. This machine is never asked through a proxy.</summary>
    public bool Matches(Uri destination)
    {
        var host = destination.IdnHost.Trim('[', ']').ToLowerInvariant();
        var address = IPAddress.TryParse(host, out var parsed) ? Plain(parsed) : null;
        return host == "localhost" || _isEverything || (address is not null && (IPAddress.IsLoopback(address) || _networks.Exists(network => network.Contains(address))
                || _addresses.Exists(entry => entry.Address.Equals(address) && IsPort(entry.Port, destination))))
            || _names.Exists(entry => (host.EndsWith(entry.Suffix, StringComparison.Ordinal) || (entry.IncludesName && host == entry.Suffix[1..])) && IsPort(entry.Port, destination));
    }

    private void Add(string entry)
    {
        var (host, port) = Split(entry);
        if (host.Length == 0)
        {
            return;
        }

        if (TryAddress(host, out var address))
        {
            _addresses.Add((Plain(address), port));
            return;
        }

        // "*.example.com" and ".example.com" are the subdomains alone.
        host = host.StartsWith("*.", StringComparison.Ordinal) ? host[1..] : host;
        _names.Add(host[0] == '.' ? (host, false, port) : ($".{host}", true, port));
    }

    /// <summary>As Go's SplitHostPort does, which takes a text with no port, or with several colons outside brackets, for a host whole.</summary>
    private static (string Host, string Port) Split(string entry)
    {
        var end = entry.StartsWith('[') ? entry.IndexOf(']', StringComparison.Ordinal) + 1 : entry.IndexOf(':', StringComparison.Ordinal);
        return end >= 0 && end < entry.Length && entry[end] == ':' && entry.IndexOf(':', end + 1) < 0 ? (entry[..end].Trim('[', ']'), entry[(end + 1)..]) : (entry, string.Empty);
    }

    /// <summary>.NET also reads addresses with brackets, with fewer numbers than four, and with numbers of other bases.</summary>
    private static bool TryAddress(string text, [NotNullWhen(true)] out IPAddress? address) =>
        IPAddress.TryParse(text, out address) && (address.AddressFamily == AddressFamily.InterNetwork ? address.ToString() == text : !text.Contains('[') && !text.Contains('%'));

    /// <summary>Go takes a network's address with bits behind its prefix, which .NET refuses.</summary>
    private static IPNetwork? TryNetwork(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !TryAddress(text[..slash], out var address) || !int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var length))
        {
            return null;
        }

        var bytes = address.GetAddressBytes();
        if (length > bytes.Length * 8)
        {
            return null;
        }

        for (var bit = length; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        }

        return new IPNetwork(new IPAddress(bytes), length);
    }

    private static IPAddress Plain(IPAddress address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;

    private static bool IsPort(string port, Uri destination) => port.Length == 0 || port == destination.Port.ToString(CultureInfo.InvariantCulture);
}
