using System.Net;
using System.Net.Sockets;
using DnsClient;
using Peili.Containerd.Files;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Resolves the names of registries as the node's containerd does. A pod has the cluster's DNS, and a copy of /etc/hosts from its start,
/// so there the node's own two files are used. Thread-safe.
/// </summary>
internal sealed class NodeResolver : IDisposable
{
    private const int MaxNames = 64;

    /// <summary>containerd looks a name up for each pull. The requests of one pull, and of a burst, share one lookup.</summary>
    private static readonly TimeSpan s_resultLifetime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_serverTimeout = TimeSpan.FromSeconds(2);

    private readonly ExpiringMap<string, Task<IPAddress[]>> _lookups;
    private readonly ResolverFile? _hosts;
    private readonly ResolverFile? _resolvConf;

    /// <summary>Uses this process' resolver, for an agent that runs on the node itself.</summary>
    public NodeResolver(TimeProvider time) => _lookups = new(MaxNames, s_resultLifetime, time);

    public NodeResolver(ResolverFile hosts, ResolverFile resolvConf, TimeProvider time)
        : this(time)
    {
        _hosts = hosts;
        _resolvConf = resolvConf;
    }

    /// <summary>The port of the name servers. Tests cannot have the usual one.</summary>
    public int ServerPort { get; init; } = NameServer.DefaultPort;

    /// <summary>Returns the resolver for this process, in a pod or on the node.</summary>
    public static NodeResolver Create(HostFileReader node, TimeProvider time, ILogger<NodeResolver> logger)
    {
        if (!File.Exists($"{NodeFiles.Root}/etc/hosts"))
        {
            return new NodeResolver(time);
        }

        return new NodeResolver(Open("/etc/hosts", checksLinkLater: false), Open("/etc/resolv.conf", checksLinkLater: true), time);

        ResolverFile Open(string path, bool checksLinkLater)
        {
            var podPath = NodeFiles.Root + path;
            var mount = new FileMount(path, podPath, MountTable.Read, MountTable.ReadOfInit);
            return new ResolverFile(podPath, mount.ReadState, token => node.ReadTextAsync(path, token), time, logger)
            {
                ChecksLinkLater = checksLinkLater,
            };
        }
    }

    /// <summary>Returns false if a host may lead containerd to another server, because a file of the node is out of reach.</summary>
    /// <exception cref="IOException">A mount cannot be read.</exception>
    public async Task<bool> IsCurrentAsync(string host)
    {
        if (_hosts is null || IPAddress.TryParse(host, out _))
        {
            return true;
        }

        var hosts = await _hosts.ReadAsync();
        if (ResolverFiles.FindInHosts(hosts.Text, host).Length > 0)
        {
            return hosts.State == MountState.Live;
        }

        return hosts.State != MountState.Detached && (await _resolvConf!.ReadAsync()).State == MountState.Live;
    }

    /// <summary>Returns the addresses of a host; at least one.</summary>
    /// <exception cref="SocketException">It has none, or no name server responds.</exception>
    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return Task.FromResult<IPAddress[]>([address]);
        }

        if (!_lookups.TryGet(host, out var lookup))
        {
            lookup = _hosts is null ? Dns.GetHostAddressesAsync(host, CancellationToken.None) : LookUpAsync(host);
            _lookups.Set(host, lookup);
        }

        return lookup.WaitAsync(cancellationToken);
    }

    public void Dispose() => _lookups.Dispose();

    private async Task<IPAddress[]> LookUpAsync(string host)
    {
        if (ResolverFiles.FindInHosts((await _hosts!.ReadAsync()).Text, host) is [_, ..] listed)
        {
            return listed;
        }

        var resolvConf = (await _resolvConf!.ReadAsync()).Text;
        IPEndPoint[] servers = [.. ResolverFiles.ReadServers(resolvConf).Select(server => new IPEndPoint(server, ServerPort))];
        var client = new LookupClient(new LookupClientOptions(servers)
        {
            UseCache = false,
            UseRandomNameServer = false,
            ContinueOnEmptyResponse = false,
            ContinueOnDnsError = false,
            Retries = 0,
            Timeout = s_serverTimeout,
        });
        foreach (var name in ResolverFiles.ListCandidates(resolvConf, host))
        {
            var families = await Task.WhenAll(QueryAsync(client, name, QueryType.A), QueryAsync(client, name, QueryType.AAAA));
            if (families.SelectMany(family => family ?? []).ToArray() is [_, ..] found)
            {
                return found;
            }

            // A later candidate may be another server than the one that containerd finds.
            if (families.Contains(null))
            {
                throw new SocketException((int)SocketError.TryAgain);
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Returns the addresses of one family; null if the name servers fail.</summary>
    private static async Task<IPAddress[]?> QueryAsync(LookupClient client, string name, QueryType type)
    {
        try
        {
            var response = await client.QueryAsync(name, type);
            var isAnswer = response.Header.ResponseCode is DnsHeaderResponseCode.NoError or DnsHeaderResponseCode.NotExistentDomain;
            return isAnswer ? [.. response.Answers.OfType<DnsClient.Protocol.AddressRecord>().Select(record => record.Address)] : null;
        }
        catch (Exception exception) when (exception is DnsResponseException or ArgumentException)
        {
            // The caller reports the name as unresolved, and containerd's probe then has the cause.
            return null;
        }
    }
}
