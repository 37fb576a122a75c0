using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Push;
using Peili.Oci;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

/// <summary>The push API on a real socket, with a fake cluster. Real clients and nodes are in the operator's PushTests.</summary>
public sealed class PushEndpointTests : IAsyncLifetime
{
    private const int BufferSize = 1000;
    private const string EmptyIndex = """{"schemaVersion":2,"manifests":[]}""";

    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly PushBuffer _buffer;
    private PushServer? _server;

    public PushEndpointTests() => _buffer = new PushBuffer(BufferSize, _time);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var endpoint = new PushEndpoint(new PushAccess("word"), "local.peili.invalid/", _buffer, _cluster, _ => { });
        _server = await PushServer.StartAsync(port: 0, endpoint, Token);
        _http.BaseAddress = new Uri($"http://{_server.Address}/v2/");
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("peili:word"u8));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server!.DisposeAsync();
        _buffer.Dispose();
    }

    [Theory]
    [InlineData("Host", "localhost:1", HttpStatusCode.Accepted)]
    [InlineData("Host", "rebound.example", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "http://localhost", HttpStatusCode.Forbidden)]
    [InlineData("Sec-Fetch-Site", "cross-site", HttpStatusCode.Forbidden)]
    [InlineData("Authorization", "Basic cGVpbGk6d29yaw==", HttpStatusCode.Unauthorized)]
    [InlineData("Authorization", "Bearer cGVpbGk6d29yZA==", HttpStatusCode.Unauthorized)]
    [InlineData("Authorization", null, HttpStatusCode.Unauthorized)]
    public async Task Only_a_local_client_with_the_password_is_served(string header, string? value, HttpStatusCode expected)
    {
        _http.DefaultRequestHeaders.Remove(header);
        if (value is not null)
        {
            _http.DefaultRequestHeaders.Add(header, value);
        }

        (await SendAsync("POST", "app/blobs/uploads/")).Status.ShouldBe(expected);
    }

    [Theory]
    [InlineData("app/manifests/1", "local.peili.invalid/app:1")]
    [InlineData("my.app/manifests/1", "local.peili.invalid/my.app:1")]
    [InlineData("team/blobs/manifests/1", "local.peili.invalid/team/blobs:1")]
    [InlineData("quay.io/team/app/manifests/1", "quay.io/team/app:1")]
    [InlineData("docker.io/nginx/manifests/1", "docker.io/library/nginx:1")]
    public async Task Path_that_begins_with_a_host_keeps_its_name(string path, string expected)
    {
        (await SendAsync("PUT", path, EmptyIndex)).Status.ShouldBe(HttpStatusCode.Created);

        _cluster.Loaded.ShouldBe([expected]);
    }

    [Theory]
    [InlineData("127.0.0.1:5959/", "127.0.0.1:5959/forge.test/team/shop:1")]
    [InlineData("localhost:5959/", "localhost:5959/forge.test/team/shop:1")]
    [InlineData("localhost:5000/", "forge.test/team/shop:1")]
    public void Prefix_that_names_the_listener_keeps_the_whole_path(string prefix, string expected) =>
        PushPath.Parse("/v2/forge.test/team/shop/manifests/1")!.ToName(prefix, port: 5959).ToString().ShouldBe(expected);

    [Fact]
    public async Task Chunks_make_a_blob_that_is_found_but_not_served()
    {
        var upload = (await SendAsync("POST", "app/blobs/uploads/")).Location;
        (await SendAsync("PATCH", upload, "one ", range: "0-3")).Status.ShouldBe(HttpStatusCode.Accepted);
        (await SendAsync("PATCH", upload, "one ", range: "0-3")).Status.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);

        var blob = (await SendAsync("PUT", $"{upload}?digest={DigestOf("one two")}", "two")).Location;

        (await SendAsync("HEAD", blob)).Length.ShouldBe(7);
        (await SendAsync("GET", blob)).Body.ShouldContain("serves no layers");
        (await SendAsync("POST", $"other/blobs/uploads/?mount={DigestOf("one two")}&from=app")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Content_with_another_digest_is_dropped()
    {
        (await SendAsync("POST", $"app/blobs/uploads/?digest={DigestOf("right")}", "wrong")).Body.ShouldContain("DIGEST_INVALID");
        (await SendAsync("PUT", $"app/manifests/{DigestOf("right")}", EmptyIndex)).Body.ShouldContain("DIGEST_INVALID");
        (await SendAsync("PUT", "app/manifests/1", "{")).Body.ShouldContain("MANIFEST_INVALID");

        (await SendAsync("HEAD", $"app/blobs/{DigestOf("right")}")).Status.ShouldBe(HttpStatusCode.NotFound);
        (await PushAsync('a', BufferSize)).Status.ShouldBe(HttpStatusCode.Created);
        _cluster.Loaded.ShouldBeEmpty();
    }

    [Fact]
    public async Task Full_buffer_refuses_until_its_blobs_are_abandoned_and_never_drops_one_in_use()
    {
        await PushAsync('a', 400);
        await PushAsync('b', 400);
        using var load = new PushedFiles(_buffer);
        var inUse = load.TryAcquire(DigestOf(new string('a', 400)))!;

        (await PushAsync('c', 400)).Body.ShouldContain("--buffer-size");
        _time.Advance(PushBuffer.MaxIdle);
        (await PushAsync('c', 400)).Status.ShouldBe(HttpStatusCode.Created);
        (await PushAsync('d', 400)).Status.ShouldBe(HttpStatusCode.RequestEntityTooLarge);

        await using var content = inUse.Open();
        content.ReadByte().ShouldBe('a');
    }

    [Fact]
    public async Task Refused_name_fails_before_its_first_layer()
    {
        var answer = await SendAsync("POST", "refused/blobs/uploads/");

        answer.Status.ShouldBe(HttpStatusCode.Forbidden);
        answer.Body.ShouldContain("not allowed");
    }

    private static Digest DigestOf(string text) => Digest.Compute(Encoding.UTF8.GetBytes(text));

    private Task<Answer> PushAsync(char letter, int size) =>
        SendAsync("POST", $"app/blobs/uploads/?digest={DigestOf(new string(letter, size))}", new string(letter, size));

    private async Task<Answer> SendAsync(string method, string path, string body = "", string? range = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new StringContent(body) };
        if (range is not null)
        {
            request.Content.Headers.TryAddWithoutValidation("Content-Range", range);
        }

        using var response = await _http.SendAsync(request, Token);
        var text = await response.Content.ReadAsStringAsync(Token);
        return new Answer(response.StatusCode, $"{response.Headers.Location}", response.Content.Headers.ContentLength, text);
    }

    private sealed record Answer(HttpStatusCode Status, string Location, long? Length, string Body);

    private sealed class FakeCluster : IPushTarget
    {
        public List<string> Loaded { get; } = [];

        public Task CheckRepositoryAsync(ImageReference name) =>
            name.BaseName == "refused" ? throw new LoadException("not allowed") : Task.CompletedTask;

        public Task<long?> FindBlobAsync(Digest digest) => Task.FromResult<long?>(null);

        public Task<byte[]?> FindDocumentAsync(Digest digest) => Task.FromResult<byte[]?>(null);

        public Task<byte[]?> FindManifestAsync(ImageReference name, bool mayReplacePush) => Task.FromResult<byte[]?>(null);

        public Task<IReadOnlyList<string>> ListTagsAsync(ImageReference name) => Task.FromResult<IReadOnlyList<string>>([]);

        public Task LoadAsync(ImageReference name, Descriptor target, CancellationToken clientGone)
        {
            Loaded.Add(name.ToString());
            return Task.CompletedTask;
        }
    }
}
