using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>How many holders an exchange of grants asks. Each of them can cost a TLS handshake.</summary>
public sealed class GrantExchangeTests : IDisposable
{
    private const string App = "registry.test/team/app";
    private const string Host = "https://registry.test/v2";

    private static readonly DateTimeOffset s_start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly GrantList s_empty = new() { Repository = App };
    private static readonly GrantList s_public = PublicAt(s_start);

    private readonly TestDirectory _state = new();
    private readonly Holders _holders = new();
    private readonly PeerClient _client;
    private readonly GrantStore _store;
    private readonly GrantExchange _exchange;

    public GrantExchangeTests()
    {
        var time = new FakeTimeProvider(s_start);
        var files = new GrantFiles(TestOptions.Default with { StatePath = _state.Path }, NullLogger<GrantFiles>.Instance);
        _store = new GrantStore(files, time);
        _store.SetHeld(new HashSet<string>(StringComparer.Ordinal) { App }, _ => []);
        _client = new PeerClient(_holders);
        var locator = new FixedLocator(Enumerable.Range(1, 3).Select(port => new Peer($"node{port}", new(IPAddress.Loopback, port))));
        var health = new PeerHealth(locator, time, NullLogger<PeerHealth>.Instance);
        var slow = new SlowParents(time, NullLogger<SlowParents>.Instance);
        var peers = new PeerOpener(_client, locator, health, slow, statistics: null!, time, NullLogger<PeerOpener>.Instance);
        _exchange = new GrantExchange(_store, peers, all: null!, _client, time, NullLogger<GrantExchange>.Instance);
    }

    public void Dispose()
    {
        _client.Dispose();
        _holders.Dispose();
        _store.Dispose();
        _state.Dispose();
    }

    [Theory]
    [InlineData("has the grant", 1)]
    [InlineData("lacks it", 3)]
    [InlineData("fails", 3)]
    public async Task Further_holders_are_asked_only_if_the_first_does_not_help(string firstHolder, int expectedRequests)
    {
        _holders.First = firstHolder switch
        {
            "has the grant" => s_public,
            "lacks it" => s_empty,
            _ => null,
        };

        var list = await _exchange.ReadAsync(s_empty, GrantLists.IsPublic, TestContext.Current.CancellationToken);

        list.IsPublic().ShouldBeTrue();
        _store.Get(App).IsPublic().ShouldBeTrue();
        _holders.Requests.ShouldBe(expectedRequests);
    }

    [Fact]
    public async Task The_same_fact_from_other_nodes_of_a_rollout_is_stored_but_not_passed_on()
    {
        _store.Merge(s_public);

        for (var second = 1; second <= 40; second++)
        {
            await ReceiveAsync(PublicAt(s_start.AddSeconds(second)));
        }

        _store.Get(App).ShouldBe(PublicAt(s_start.AddSeconds(40)));
        _holders.Requests.ShouldBe(0);
    }

    [Theory]
    [InlineData("a revocation")]
    [InlineData("another grant")]
    [InlineData("another host")]
    [InlineData("a refusal")]
    [InlineData("a renewal")]
    public async Task News_is_passed_on(string news)
    {
        var secret = ByteString.CopyFrom(new byte[CredentialHashes.Length]);
        _store.Merge(s_public);

        await ReceiveAsync(news switch
        {
            "a revocation" => s_public.With(GrantLists.PublicId, isRevoked: true, s_start),
            "another grant" => s_public.With(secret, isRevoked: false, s_start),
            "another host" => s_public.WithHost("https://mirror.test/v2", s_start),
            "a refusal" => s_public.WithRefusal(s_start),
            _ => s_public.WithUse(GrantKey.Public, s_start.AddHours(12)),
        });

        _holders.Requests.ShouldBe(3);
    }

    private static GrantList PublicAt(DateTimeOffset time) =>
        s_empty.WithUse(GrantKey.Public, time).Checked(time).WithHost(Host, time);

    private Task ReceiveAsync(GrantList list)
    {
        var body = list.ToByteArray();
        var http = new DefaultHttpContext { Request = { Method = "POST", ContentLength = body.Length, Body = new MemoryStream(body) } };
        http.Features.Set<IHttpMaxRequestBodySizeFeature>(new BodyLimit());
        return _exchange.HandleAsync(http);
    }

    private sealed class BodyLimit : IHttpMaxRequestBodySizeFeature
    {
        public bool IsReadOnly => false;

        public long? MaxRequestBodySize { get; set; }
    }

    /// <summary>Answers without waiting, so an exchange has sent its requests when its method returns.</summary>
    private sealed class Holders : HttpMessageHandler
    {
        /// <summary>The list of the first holder; null if it fails. The others know that the repository is public.</summary>
        public GrantList? First { get; set; } = s_public;

        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            var list = request.RequestUri!.Port == 1 ? First : s_public;
            return list is null
                ? Task.FromException<HttpResponseMessage>(new HttpRequestException("connection refused"))
                : Task.FromResult(new HttpResponseMessage { Content = new ByteArrayContent(list.ToByteArray()) });
        }
    }
}
