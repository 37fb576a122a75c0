using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>A node starts with 40 repositories, whose grants the other 100 nodes know to be revoked.</summary>
public sealed class GrantComparisonTests : IDisposable
{
    private static readonly DateTimeOffset s_start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly string[] s_repositories = [.. Enumerable.Range(0, 40).Select(number => $"registry.test/app{number}")];

    private readonly TestDirectory _state = new();
    private readonly OtherNodes _others = new();
    private readonly PeerClient _client;
    private readonly GrantStore _store;
    private readonly GrantComparison _comparison;

    public GrantComparisonTests()
    {
        var time = new FakeTimeProvider(s_start.AddMinutes(2));
        var files = new GrantFiles(TestOptions.Default with { StatePath = _state.Path }, NullLogger<GrantFiles>.Instance);
        _store = new GrantStore(files, time);
        _store.SetHeld(s_repositories.ToHashSet(StringComparer.Ordinal), _ => []);
        Array.ForEach(s_repositories, repository => _store.Merge(PublicList(repository)));
        _client = new PeerClient(_others);
        var health = new PeerHealth(_others, time, NullLogger<PeerHealth>.Instance);
        var slow = new SlowParents(time, NullLogger<SlowParents>.Instance);
        var peers = new PeerOpener(_client, _others, health, slow, statistics: null!, time, NullLogger<PeerOpener>.Instance);
        var exchange = new GrantExchange(_store, peers, all: null!, _client, time, NullLogger<GrantExchange>.Instance);
        _comparison = new GrantComparison(_store, exchange, peers, time);
    }

    public void Dispose()
    {
        _client.Dispose();
        _others.Dispose();
        _store.Dispose();
        _state.Dispose();
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public async Task All_revocations_arrive_over_a_few_connections(bool isSufficient, int expectedConnections)
    {
        await CompareAllAsync(isSufficient);

        _store.Snapshot().ShouldAllBe(list => !list.IsPublic());
        _others.Requests.Distinct().Count().ShouldBe(expectedConnections);
    }

    [Fact]
    public async Task The_answer_of_a_node_without_the_repository_does_not_count()
    {
        _others.Holds = (node, repository) => node % 8 == Array.IndexOf(s_repositories, repository) % 8;

        await CompareAllAsync(isSufficient: true);

        _store.Snapshot().ShouldAllBe(list => !list.IsPublic());
    }

    [Fact]
    public async Task A_partner_that_has_failed_is_not_preferred_again()
    {
        await _comparison.CompareAsync(s_repositories[0], _ => true, TestContext.Current.CancellationToken);
        _others.Stopped = _others.Requests.ShouldHaveSingleItem();
        _others.Requests.Clear();

        await CompareAllAsync(isSufficient: true);

        _store.Snapshot().ShouldAllBe(list => !list.IsPublic());
        _others.Requests.Count(node => node == _others.Stopped).ShouldBe(1);
    }

    private static GrantList PublicList(string repository) => new GrantList { Repository = repository }.WithUse(GrantKey.Public, s_start);

    private async Task CompareAllAsync(bool isSufficient)
    {
        foreach (var repository in s_repositories)
        {
            await _comparison.CompareAsync(repository, _ => isSufficient, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>A node's number is its port. As a tracker does, each lookup names three other holders than the last one.</summary>
    private sealed class OtherNodes : HttpMessageHandler, IPeerLocator
    {
        private int _lookups;

        public Func<int, string, bool> Holds { get; set; } = (_, _) => true;

        public int Stopped { get; set; }

        public List<int> Requests { get; } = [];

        public ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken)
        {
            var samples = Enumerable.Range(1, 100).Where(node => Holds(node, request.Path.Repository)).Chunk(3).ToArray();
            var holders = samples[_lookups++ % (samples.Length - 1)].Select(node => new Peer($"node{node}", new(IPAddress.Loopback, node)));
            return new(new HolderLookup([.. holders], IsConclusive: true));
        }

        public bool Avoid(Peer peer) => false;

        public RoundTripTime RoundTripOf(Peer peer) => default;

        public bool IsInOtherZone(Peer peer) => false;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var node = request.RequestUri!.Port;
            Requests.Add(node);
            if (node == Stopped)
            {
                throw new HttpRequestException("connection refused");
            }

            var sent = GrantList.Parser.ParseFrom(await request.Content!.ReadAsByteArrayAsync(cancellationToken));
            var reply = Holds(node, sent.Repository)
                ? sent.With(GrantLists.PublicId, isRevoked: true, s_start.AddMinutes(1))
                : new GrantList { Repository = sent.Repository };
            return new HttpResponseMessage { Content = new ByteArrayContent(reply.ToByteArray()) };
        }
    }
}
