using System.Net;
using System.Net.Sockets;
using DnsClient;
using DnsClient.Protocol;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Resolves the names of registries as the node's containerd does. A pod has the cluster's DNS, and a copy of /etc/hosts from its start,
/// so there the node's own two files are used. Thread-safe.
/// </summary>
internal sealed class NodeResolver : IDisposable
{
    private const int MaxNames = 64;
    private const string MountTable = "/proc/self/mountinfo";

    /// <summary>containerd looks a name up for each pull. The requests of one pull, and of a burst, share one lookup.</summary>
    private static readonly TimeSpan s_resultLifetime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_serverTimeout = TimeSpan.FromSeconds(2);

    private readonly ExpiringMap<string, Task<IPAddress[]>> _lookups;
    private readonly string? _hosts;
    private readonly string? _resolvConf;
    private readonly string[] _mountedAtStart = [];
    private readonly TimeProvider _time;
    private long _checkedAt;
    private volatile bool _isReplaced;

    /// <param name="etc">The folder in which the node's two files are mounted. If they are not, this process' resolver is used.</param>
    /// <param name="time">The clock.</param>
    public NodeResolver(string? etc, TimeProvider time)
    {
        _time = time;
        _lookups = new(MaxNames, s_resultLifetime, time);
        if (etc is not null && File.Exists($"{etc}/hosts") && File.Exists($"{etc}/resolv.conf"))
        {
            _hosts = $"{etc}/hosts";
            _resolvConf = $"{etc}/resolv.conf";
            _mountedAtStart = ReadMountSources();
            _isReplaced = _mountedAtStart.Any(source => source.EndsWith("//deleted", StringComparison.Ordinal));
        }
    }

    /// <summary>The port of the name servers. Tests cannot have the usual one.</summary>
    public int ServerPort { get; init; } = NameServer.DefaultPort;

    /// <summary>False once the node has replaced one of the files. A mount follows edits, but no rename.</summary>
    public bool IsCurrent
    {
        get
        {
            if (_hosts is not null && !_isReplaced && _time.GetElapsedTime(Volatile.Read(ref _checkedAt)) >= s_resultLifetime)
            {
                _isReplaced = !ReadMountSources().SequenceEqual(_mountedAtStart, StringComparer.Ordinal);
                Volatile.Write(ref _checkedAt, _time.GetTimestamp());
            }

            return !_isReplaced;
        }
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
        if (ResolverFiles.FindInHosts(await File.ReadAllTextAsync(_hosts!), host) is [_, ..] listed)
        {
            return listed;
        }

        var resolvConf = await File.ReadAllTextAsync(_resolvConf!);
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
            return isAnswer ? [.. response.Answers.OfType<AddressRecord>().Select(record => record.Address)] : null;
        }
        catch (Exception exception) when (exception is DnsResponseException or ArgumentException)
        {
            // The caller reports the name as unresolved, and containerd's probe then has the cause.
            return null;
        }
    }

    /// <summary>The kernel names the source of a mount by its current name, and marks one that has none.</summary>
    private string[] ReadMountSources()
    {
        const int source = 3, mountPoint = 4;
        var mounts = File.ReadLines(MountTable).Select(line => line.Split(' '));
        var ofFiles = mounts.Where(fields => fields[mountPoint] == _hosts || fields[mountPoint] == _resolvConf);
        return [.. ofFiles.Select(fields => fields[source])];
    }
}
