using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>An agent beside an empty containerd, with misbehaving peers, on virtual time.</summary>
internal sealed class FaultScenario : IAsyncDisposable
{
    /// <summary>Far beyond every bound of the agent together.</summary>
    public static readonly TimeSpan Bounded = TimeSpan.FromSeconds(30);

    private readonly ContainerdProcess _containerd;
    private readonly List<FakePeer> _peers = [];
    private TestAgent? _agent;

    private FaultScenario(ContainerdProcess containerd)
    {
        _containerd = containerd;
        Time = new IdleClock(containerd);
    }

    /// <summary>The clock of the agent and of its peers.</summary>
    public IdleClock Time { get; }

    public TestAgent Agent => _agent!;

    /// <summary>Changes the agent's options; to be set before <see cref="StartAsync"/>.</summary>
    public Func<AgentOptions, AgentOptions>? Change { get; set; }

    /// <summary>Runs a scenario.</summary>
    public static async Task RunAsync(Nodes nodes, Func<FaultScenario, Task> run) => await RunAsync(await nodes.EmptyAsync(), run);

    /// <inheritdoc cref="RunAsync(Nodes, Func{FaultScenario, Task})"/>
    public static async Task RunAsync(ContainerdProcess containerd, Func<FaultScenario, Task> run)
    {
        await using var scenario = new FaultScenario(containerd);
        await run(scenario);
    }

    /// <summary>A peer of the scenario; to be added before <see cref="StartAsync"/>.</summary>
    public FakePeer Add(FakePeer peer)
    {
        peer.Time = Time;
        _peers.Add(peer);
        return peer;
    }

    public async Task StartAsync(params IEnumerable<IPEndPoint> seeds) =>
        _agent = await TestAgent.StartAsync(_containerd, [.. _peers.Select(peer => peer.Address), .. seeds], Change, time: Time);

    /// <summary>Has the agent know a registry as one that containerd asks, so that it may see whether that answers.</summary>
    public void Know(FakePeer upstream) => Agent.Services.GetRequiredService<KnownRegistries>().Add($"{upstream.Address}");

    /// <summary>What containerd has of a blob that it is fetching; to be aborted in the end.</summary>
    public ImitatedIngest Ingest(TestBlob blob, byte[]? written = null)
    {
        var ingest = new ImitatedIngest(Agent.Store, written ?? blob.Bytes) { Reference = $"k8s.io/1/layer-{blob.Digest}" };
        ingest.Open();
        return ingest;
    }

    /// <summary>GET of the blob, as containerd asks for it.</summary>
    public Task<RawResponse> FetchAsync(TestBlob blob, params IEnumerable<string> headers) => FetchAsync(blob.Path, headers);

    /// <summary>GET as containerd asks; whatever becomes of it, it is bounded.</summary>
    public async Task<RawResponse> FetchAsync(string target, params IEnumerable<string> headers)
    {
        var start = Time.GetTimestamp();
        var answer = await RawClient.GetAsync(Agent.Registry, target, headers);
        Time.GetElapsedTime(start).ShouldBeLessThan(Bounded);
        return answer;
    }

    /// <summary>The blob is answered 404 with an OCI error, and nothing of a peer's answer shows.</summary>
    public async Task IsNotFoundAsync(string target, params IEnumerable<string> headers)
    {
        var answer = await FetchAsync(target, headers);
        answer.Status.ShouldBe(404);
        using var document = JsonDocument.Parse(answer.Body.ToArray());
        document.RootElement.GetProperty("errors")[0].GetProperty("code").GetString()!.ShouldEndWith("_UNKNOWN");
        foreach (var header in new[] { "Location", "WWW-Authenticate", "Retry-After", "Docker-Content-Digest", "Content-Range" })
        {
            answer.Headers.ContainsKey(header).ShouldBeFalse(header);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null)
        {
            await _agent.DisposeAsync();
        }

        foreach (var peer in _peers)
        {
            await peer.DisposeAsync();
        }

        Time.Dispose();
    }
}
