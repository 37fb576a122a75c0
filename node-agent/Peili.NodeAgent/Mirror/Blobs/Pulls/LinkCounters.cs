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
    /// The link is the interface with the node's address, and the devices below it. They count the same packets, so the busiest one
    /// decides. Other devices lead to other networks, and other interfaces carry traffic that stays on the node.
    /// </summary>
    private long CountSince(Dictionary<string, long> before, IPAddress address)
    {
        var after = ReadReceivedBytes();
        var own = findInterfaces(address).ToList();
        var devices = own.SelectMany(FindDevicesOf).ToList();
        if (devices.Count == 0)
        {
            // The kernel does not show which device a VPN uses. The busiest one counts, so traffic on another can hide a poor link.
            devices = [.. after.Keys.Where(IsDevice)];
        }

        var links = own.Concat(devices).Where(name => before.ContainsKey(name) && after.ContainsKey(name));
        return links.Select(name => after[name] - before[name]).Append(0).Max();
    }

    private bool IsDevice(string name) => Directory.Exists(Path.Combine(FolderOf(name), "device"));

    /// <summary>Returns an interface if it is a device. For a bond, a bridge or a VLAN, returns the devices that it is built on.</summary>
    private IEnumerable<string> FindDevicesOf(string name) => IsDevice(name) ? [name] : ListLower(name).SelectMany(FindDevicesOf);

    /// <summary>The kernel links each interface to those directly below it, as lower_NAME, and allows no cycle.</summary>
    private List<string> ListLower(string name)
    {
        const string Prefix = "lower_";
        try
        {
            var links = Directory.GetFileSystemEntries(FolderOf(name), Prefix + "*");
            return [.. links.Select(path => Path.GetFileName(path)[Prefix.Length..])];
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            // The interface has just gone, or /sys shows another network namespace. All devices count then.
            return [];
        }
    }

    private string FolderOf(string name) => Path.Combine(root, "sys/class/net", name);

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
            // A link test then has no result.
            received.Clear();
        }

        return received;
    }

    private static IEnumerable<string> FindInterfaces(IPAddress address) => NetworkInterface.GetAllNetworkInterfaces()
        .Where(network => network.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .Where(network => network.GetIPProperties().UnicastAddresses.Any(unicast => unicast.Address.Equals(address)))
        .Select(network => network.Name);
}
