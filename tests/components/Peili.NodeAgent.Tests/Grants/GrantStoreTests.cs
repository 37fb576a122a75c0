using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Grants;

/// <summary>Which grants a node stores, and in which form.</summary>
public sealed class GrantStoreTests : IDisposable
{
    private const string App = "registry.test/team/app";

    private static readonly GrantList s_public =
        new GrantList { Repository = App }.With(GrantLists.PublicId, isRevoked: false, DateTimeOffset.UtcNow);

    private readonly TestDirectory _state = new();

    private string[] Files => Directory.GetFiles(_state.Path, "*", SearchOption.AllDirectories);

    public void Dispose() => _state.Dispose();

    [Fact]
    public void A_node_that_does_not_hold_the_repository_keeps_nothing()
    {
        using var store = Open();

        store.Merge(s_public).ShouldBeFalse();

        store.Get(App).Grants.ShouldBeEmpty();
        Files.ShouldBeEmpty();
    }

    [Fact]
    public void The_grant_of_a_pull_is_stored_for_root_only_from_the_end_of_the_pull_until_the_last_image_goes()
    {
        using (var store = Open())
        {
            store.Merge(s_public, isAwaited: true).ShouldBeTrue();
            Files.ShouldBeEmpty();
            store.SetHeld(new HashSet<string>([App], StringComparer.Ordinal), _ => []);
        }

        File.GetUnixFileMode(Files.ShouldHaveSingleItem()).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        using var restarted = Open(App);
        restarted.Get(App).IsPublic().ShouldBeTrue();
        restarted.SetHeld(new HashSet<string>(StringComparer.Ordinal), _ => []);
        Files.ShouldBeEmpty();
    }

    [Fact]
    public void Expired_secret_of_a_file_without_images_gets_those_of_the_first_start_and_a_refused_one_gets_none()
    {
        var (expired, refused) = (KeyOf(1), KeyOf(2));
        var (path, first, later) = (ContentRequest.Parse($"{App}:1")!.Path, Digest.Of(expired.Id.Span), Digest.Of(refused.Id.Span));
        Grant[] grants = [new() { Id = expired.Id, UnusedDays = 20 }, new() { Id = refused.Id, Revoked = true }];
        using (var writer = Open(App))
        {
            writer.Merge(s_public);
        }

        File.WriteAllBytes(Files.ShouldHaveSingleItem(), new GrantList { Repository = App, Grants = { grants } }.ToByteArray());

        Start(holding: first);
        var list = Start(holding: later);

        list.HasPulled(expired, path, first).ShouldBeTrue();
        list.HasPulled(expired, path, later).ShouldBeFalse();
        list.HasPulled(refused, path, first).ShouldBeFalse();
        list.HasCredentials().ShouldBeFalse();

        GrantList Start(Digest holding)
        {
            using var store = Create();
            store.SetHeld(new HashSet<string>([App], StringComparer.Ordinal), _ => [GrantedImages.Describe(path, holding, default)]);
            return store.Get(App);
        }

        static GrantKey KeyOf(int number) =>
            new(ByteString.CopyFromUtf8($"{number,CredentialHashes.Length}"), ByteString.Empty, ByteString.Empty);
    }

    [Fact]
    public void A_stopped_agent_writes_no_grant()
    {
        var store = Open(App);
        store.Dispose();

        store.Merge(s_public).ShouldBeFalse();

        Files.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_damaged_file_grants_nothing_and_is_replaced(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 50; round++)
        {
            using var store = Open(App);
            store.Get(App).Grants.ShouldBeEmpty();
            store.Merge(s_public).ShouldBeTrue();
            var noise = new byte[random.Next(2 * GrantExchange.MaxLength) >> random.Next(12)];
            random.NextBytes(noise);
            File.WriteAllBytes(Files.ShouldHaveSingleItem(), noise);
        }
    }

    /// <summary>Stored grants depend on this value. It is PBKDF2 with SHA-512 and 210,000 rounds, computed by Python's hashlib.</summary>
    [Fact]
    public async Task The_hash_is_the_same_in_every_release_and_differs_by_repository_and_user()
    {
        using var hashes = new CredentialHashes(CredentialHashes.Pbkdf2Async, TimeProvider.System);

        var id = await HashAsync("team/app", "owner");

        Convert.ToHexStringLower(id.Span).ShouldBe("58380ebef89a199e848c6118859f6716d829f99ff6d92e7723e71581d3f30133");
        (await HashAsync("team/other", "owner")).ShouldNotBe(id);
        (await HashAsync("team/app", "stranger")).ShouldNotBe(id);

        async Task<ByteString> HashAsync(string repository, string user)
        {
            var path = new RegistryPath(repository, ContentKind.Manifest, new RegistryReference(null, "1"));
            var request = new ProbeRequest("registry.test", path) { Credentials = PullCredentials.Of(user, "word") };
            return (await hashes.ComputeAsync(request, new GrantList(), TestContext.Current.CancellationToken)).Id;
        }
    }

    [Fact]
    public void Repository_without_a_grant_is_named_only_after_the_first_checks()
    {
        using var store = Open(App);
        var options = TestOptions.Default with { Upstream = new(), ResolveTags = TagResolution.WhenUpstreamDown };
        var statistics = new GrantStatistics(options, store, new PoolGrants(options, updates: null!, TimeProvider.System));

        statistics.Read()!.WithoutGrant.ShouldBeEmpty();
        statistics.MarkAllChecked();

        statistics.Read()!.WithoutGrant.ShouldBe([App]);
    }

    private GrantStore Create() =>
        new(new GrantFiles(TestOptions.Default with { StatePath = _state.Path }, NullLogger<GrantFiles>.Instance), TimeProvider.System);

    private GrantStore Open(params string[] held)
    {
        var store = Create();
        store.SetHeld(held.ToHashSet(StringComparer.Ordinal), _ => []);
        return store;
    }
}
