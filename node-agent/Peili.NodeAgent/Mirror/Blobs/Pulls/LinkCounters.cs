using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Counts the bytes that the node's link receives, from the kernel's counters of its interfaces. Unlike a list of sockets, that costs the
/// same however many connections the node has. Thread-safe.
/// </summary>
/// <param name="root">The directory that contains proc and sys.</param>
/// <param name="findInterfaces">Returns the names of the interfaces that have an address.</param>
internal sealed class LinkCounters(string root, Func<IPAddress, IEnumerable<string>> findInterfaces)
{
    public static LinkCounters OfThisNode { get; } = new("/", FindInterfaces);

    /// <summary>Returns a count of the bytes received from now on. It stays 0 on a node that hides its counters.</summary>
    /// <param name="address">The address at which peers reach this node.</param>
    public Func<long> BeginCount(IPAddress address)
    {
        var before = ReadReceivedBytes();
        return () => CountSince(before, address);
    }

    /// <summary>
    /// The link is the interface with the node's address, or a device below it, as with a VPN. Both count the same packets, so the busiest
    /// one decides. Other interfaces carry traffic that stays on the node, such as that between pods.
    /// </summary>
    private long CountSince(Dictionary<string, long> before, IPAddress address)
    {
        var after = ReadReceivedBytes();
        var own = findInterfaces(address).ToList();
        var links = after.Keys.Where(name => before.ContainsKey(name) && (own.Contains(name) || IsDevice(name)));
        return links.Select(name => after[name] - before[name]).Append(0).Max();
    }

    private bool IsDevice(string name) => Directory.Exists(Path.Combine(root, "sys/class/net", name, "device"));

    /// <summary>After two lines of headings, each line is "NAME: RECEIVED_BYTES ...".</summary>
    private Dictionary<string, long> ReadReceivedBytes()
    {
        var received = new Dictionary<string, long>(StringComparer.Ordinal);
        try
        {
            foreach (var line in File.ReadLines(Path.Combine(root, "proc/self/net/dev")))
            {
                if (line.Split([':', ' '], 3, StringSplitOptions.RemoveEmptyEntries) is [var name, var count, _]
                    && long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes))
                {
                    received[name] = bytes;
                }
            }
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            // A link test then counts only its own bytes.
            received.Clear();
        }

        return received;
    }

    private static IEnumerable<string> FindInterfaces(IPAddress address) => NetworkInterface.GetAllNetworkInterfaces()
        .Where(network => network.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .Where(network => network.GetIPProperties().UnicastAddresses.Any(unicast => unicast.Address.Equals(address)))
        .Select(network => network.Name);
}
