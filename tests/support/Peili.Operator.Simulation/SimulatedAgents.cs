using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Simulation;

/// <summary>
/// The peer endpoints of many nodes in one listener: each node has an address of its own in 127.0.0.0/8. Certificates are those of the Secret that real agents mount.
/// </summary>
internal sealed class SimulatedAgents : IAsyncDisposable
{
    private readonly ConcurrentDictionary<IPAddress, SimulatedAgent> _agents = new();
    private readonly ApiClient _client;
    private readonly WebApplication _host;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _mounted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PeerCredentials? _credentials;
    private volatile Loaded _loaded = new();
    private volatile Tuple<byte[], WatchRequest>? _lastWatch;
    private long _bytes;

    private SimulatedAgents(ApiClient client, string inNamespace, int port)
    {
        (_client, Namespace, Port) = (client, inNamespace, port);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Any, port, endpoint => endpoint.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = async _ =>
            {
                // No agent starts without its Secret.
                await _mounted.Task;
                return new SslServerAuthenticationOptions
                {
                    EnabledSslProtocols = SslProtocols.Tls13,
                    ServerCertificateContext = _credentials!.Context,
                    ClientCertificateRequired = true,
                    RemoteCertificateValidationCallback = (_, certificate, chain, _) => _credentials.Refuse(certificate, chain, Time.GetUtcNow()) is null,
                };
            },
        })));
        builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = BindToLoopbackDevice);
        _host = builder.Build();
        _host.Run(AnswerAsync);
    }

    public int Port { get; }

    /// <summary>The size of all requests and replies so far, without the member table.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The operator's.</summary>
    public string Namespace { get; }

    /// <summary>What they take for the time.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>Whether the agents take what the Secret says; else they keep what they have.</summary>
    public bool FollowsSecret { get; set; } = true;

    public static async Task<SimulatedAgents> StartAsync(ApiClient client, string inNamespace)
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        var port = ((IPEndPoint)probe.LocalEndpoint).Port;
        probe.Stop();
        var agents = new SimulatedAgents(client, inNamespace, port);
        await agents._host.StartAsync();
        _ = agents.FollowSecretAsync(agents._stopping.Token);
        return agents;
    }

    public SimulatedAgent Add(string node, IPAddress address) => _agents.GetOrAdd(address, _ => new SimulatedAgent(node, address));

    /// <summary>Every agent.</summary>
    public IEnumerable<SimulatedAgent> All => _agents.Values;

    /// <summary>The agent of a node.</summary>
    public SimulatedAgent Of(string node) => _agents.Values.Single(agent => agent.Node == node);

    public void Remove(SimulatedAgent agent) => _agents.TryRemove(agent.Address, out _);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _host.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>Only the wildcard address covers all of 127.0.0.0/8. The device keeps other machines out.</summary>
    private static Socket BindToLoopbackDevice(EndPoint endpoint)
    {
        const int SocketLevel = 1;
        const int BindToDevice = 25;
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.SetRawSocketOption(SocketLevel, BindToDevice, "lo"u8);
        socket.Bind(endpoint);
        return socket;
    }

    private async Task FollowSecretAsync(CancellationToken cancellationToken)
    {
        var name = new NamespacedName(Namespace, AgentSecret.SecretName);
        string? parsedVersion = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                // Parsing a certificate costs several times as much as the request.
                if (FollowsSecret && await _client.GetAsync(Kinds.Secret, name, cancellationToken) is { } secret
                    && secret.Metadata.ResourceVersion != parsedVersion)
                {
                    parsedVersion = secret.Metadata.ResourceVersion;
                    var credentials = PeerCredentials.Parse(secret.Text("ca.crt")!, secret.Text("tls.crt")!, secret.Text("tls.key")!);
                    var loaded = new Loaded { Certificate = credentials.Fingerprint };
                    loaded.Authorities.AddRange(credentials.AuthorityFingerprints);
                    loaded.Keys.AddRange(secret.Text("keys")!.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                        .Select(key => Convert.ToHexString(SHA256.HashData(Convert.FromBase64String(key)))));
                    var isNew = !loaded.Equals(_loaded);
                    (_credentials, _loaded) = (credentials, loaded);
                    _mounted.TrySetResult();
                    if (isNew)
                    {
                        foreach (var agent in _agents.Values)
                        {
                            agent.Change(_ => { });
                        }
                    }
                }
            }
            catch (ApiException)
            {
                // The API server is away for the moment, as a test wants it.
            }

            await Task.Delay(400, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (!_agents.TryGetValue(http.Connection.LocalIpAddress!.MapToIPv4(), out var agent) || !agent.IsUp)
        {
            http.Abort();
            return;
        }

        if (PeerIdentity.RoleOf(http.Connection.ClientCertificate!) != PeerRole.Operator)
        {
            http.Response.StatusCode = 403;
            return;
        }

        if (http.Request.Headers[AgentMethods.NodeHeader] is [var meant] && meant != agent.Node)
        {
            http.Response.StatusCode = 409;
            http.Response.Headers[AgentMethods.NodeHeader] = agent.Node;
            return;
        }

        var body = new byte[http.Request.ContentLength ?? 0];
        await http.Request.Body.ReadExactlyAsync(body);
        if (http.Request.Path == AgentMethods.Watch && agent.RefusesLists)
        {
            agent.HasRefusedImages |= WatchRequest.Parser.ParseFrom(body).Images.Count > 0;
            http.Response.StatusCode = 503;
            return;
        }

        await Task.Delay(agent.Hesitation, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        agent.Count(http.Request.Path.Value!, Time.GetUtcNow(), CounterLag.ReadPeriod(_agents.Count));
        var reply = Answer(agent, http.Request.Path.Value!, body).ToByteArray();
        if (http.Request.Path != AgentMethods.Members)
        {
            Interlocked.Add(ref _bytes, body.Length + reply.Length);
        }

        http.Response.ContentLength = reply.Length;
        await http.Response.Body.WriteAsync(reply);
    }

    private IMessage Answer(SimulatedAgent agent, string method, byte[] body)
    {
        switch (method)
        {
            case AgentMethods.Status:
                return agent.Answer(StatusRequest.Parser.ParseFrom(body), _loaded, _agents.Count(other => other.Value.IsUp));
            case AgentMethods.Members:
                return Members(MembersRequest.Parser.ParseFrom(body).Known);
            case AgentMethods.SetNode:
                agent.Change(each => each.SetNode(SetNodeRequest.Parser.ParseFrom(body)));
                return new SetNodeReply();
            case AgentMethods.Watch:
                agent.Watch(Shared(body));
                return new WatchReply();
            case AgentMethods.Stage:
                agent.Change(each => each.Staged = StageRequest.Parser.ParseFrom(body));
                return new StageReply();
            case AgentMethods.Pin:
                agent.Change(each => each.Pinned = PinRequest.Parser.ParseFrom(body));
                return new PinReply();
            case AgentMethods.Load:
                agent.Change(each => each.Load(LoadRequest.Parser.ParseFrom(body)));
                return new LoadReply();
            case AgentMethods.BeginCheck:
                return agent.BeginCheck(BeginCheckRequest.Parser.ParseFrom(body));
            case AgentMethods.EndCheck:
                return agent.EndCheck(EndCheckRequest.Parser.ParseFrom(body));
            case AgentMethods.Acquire:
                agent.Orders.Add("Acquire");
                agent.HandsOver = false;
                agent.Change(each => each.IsReleased = false);
                return new AcquireReply();
            case AgentMethods.Release when ReleaseRequest.Parser.ParseFrom(body).HandOver:
                agent.Orders.Add("HandOver");
                agent.Change(each => each.HandsOver = true);
                return new ReleaseReply();
            default:
                agent.Orders.Add("Release");
                agent.Change(each => each.IsReleased = true);
                return new ReleaseReply { Left = { agent.Left } };
        }
    }

    /// <summary>Thousands of agents get the same long request.</summary>
    private WatchRequest Shared(byte[] body) => _lastWatch is { } last && last.Item1.AsSpan().SequenceEqual(body)
        ? last.Item2
        : (_lastWatch = Tuple.Create(body, WatchRequest.Parser.ParseFrom(body))).Item2;

    private MembersReply Members(ulong known)
    {
        var reply = new MembersReply();
        reply.Members.AddRange(_agents.Values.OrderBy(agent => agent.Node, StringComparer.Ordinal).Select(agent => new Member
        {
            Name = agent.Node,
            Epoch = 1,
            StatusVersion = agent.StatusVersion,
            State = agent.IsUp ? "Alive" : "Dead",
            Address = $"{agent.Address}:{Port}",
        }));
        reply.Hash = BitConverter.ToUInt64(SHA256.HashData(reply.ToByteArray()));
        if (reply.Hash == known)
        {
            reply.Members.Clear();
        }

        return reply;
    }
}
