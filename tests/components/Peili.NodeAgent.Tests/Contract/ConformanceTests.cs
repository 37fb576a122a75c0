using System.Text.Json;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>
/// What the conformance suite of the OCI distribution specification asks of a read-only registry (conformance/run.go: TestPing, TestEmpty, TestHead, TestPull, TestList,
/// TestReferrers), by tag and by digest, with the registry in the name as any OCI client sends it.
/// </summary>
public sealed class ConformanceTests(ConformanceData data) : IClassFixture<ConformanceData>, IAsyncLifetime
{
    private const string Base = $"/v2/{ConformanceData.Registry}/{ConformanceData.Repository}";
    private const string Absent = "sha256:00000000000000000000000000000000000000000000000000000000000000ab";

    public ValueTask InitializeAsync()
    {
        ContainerdProcess.SkipUnlessAvailable();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Ping() => (await data.AskAsync("/v2/", 200)).ShouldAllBe(answer => answer.Status == 200);

    [Fact]
    public async Task Every_manifest_is_pulled_by_tag_and_by_digest()
    {
        foreach (var (tag, image) in data.Tags)
        {
            foreach (var reference in new[] { tag, $"{image.Target}" })
            {
                await ShouldServeAsync($"{Base}/manifests/{reference}", image.Target, image.Blobs[image.Target], Manifest.DetectMediaType(image.Blobs[image.Target])!);
            }
        }
    }

    [Fact]
    public async Task Every_blob_is_pulled()
    {
        foreach (var (digest, bytes) in data.Tags.Values.SelectMany(image => image.Blobs).DistinctBy(blob => blob.Key))
        {
            await ShouldServeAsync($"{Base}/blobs/{digest}", digest, bytes, "application/octet-stream");
        }
    }

    [Theory]
    [InlineData($"{Base}/manifests/absent", 404, "MANIFEST_UNKNOWN")]
    [InlineData($"{Base}/manifests/{Absent}", 404, "MANIFEST_UNKNOWN")]
    [InlineData($"{Base}/blobs/{Absent}", 404, "BLOB_UNKNOWN")]
    [InlineData($"{Base}/manifests/sha256:totallywrong", 400, "DIGEST_INVALID")]
    [InlineData($"{Base}/referrers/sha256:totallywrong", 400, "DIGEST_INVALID")]
    [InlineData($"{Base}/tags/list?n=many", 400, "PAGINATION_NUMBER_INVALID")]
    [InlineData($"/v2/{ConformanceData.Registry}/conformance/absent/tags/list", 404, "NAME_UNKNOWN")]
    [InlineData("/v2/conformance/repo1/tags/list", 404, "MANIFEST_UNKNOWN")]
    public async Task What_is_absent_or_malformed_is_an_error_document(string path, int status, string code)
    {
        foreach (var answer in await data.AskAsync(path, status))
        {
            answer.Status.ShouldBe(status);
            using var document = JsonDocument.Parse(answer.Body.ToArray());
            document.RootElement.GetProperty("errors")[0].GetProperty("code").GetString().ShouldBe(code);
        }
    }

    [Fact]
    public async Task Tags_are_listed_in_order_in_pages_and_from_a_tag_on()
    {
        string[] all = [.. data.Tags.Keys.Order(StringComparer.Ordinal)];

        foreach (var (query, expected) in new[] { ("", all), ("?n=4", all[..4]), ("?n=0", []), ($"?last={all[4]}", all[5..]), ($"?n=3&last={all[4]}", all[5..8]) })
        {
            foreach (var answer in await data.AskAsync($"{Base}/tags/list{query}", 200))
            {
                TagsOf(answer).ShouldBe(expected, query);
            }
        }

        // A client follows the links to the end.
        var read = new List<string>();
        for (var next = $"{Base}/tags/list?n=4"; next is not null;)
        {
            var page = (await data.AskAsync(next, 200))[1];
            read.AddRange(TagsOf(page));
            next = page.Headers.TryGetValue("Link", out var link) ? link[1..link.IndexOf('>', StringComparison.Ordinal)] : null;
        }

        read.ShouldBe(all);
    }

    [Fact]
    public async Task Referrers_are_listed_and_filtered_by_type()
    {
        (string Tag, string Type)[] referrers = [("signature", "application/vnd.example.signature"), ("sbom", "application/vnd.example.sbom"), ("index-of-signatures", "application/vnd.example.signatures")];

        foreach (var answer in await data.AskAsync($"{Base}/referrers/{data.Subject}", 200))
        {
            var found = ReferrersOf(answer);
            found.Length.ShouldBe(referrers.Length);
            answer.Headers.ContainsKey("OCI-Filters-Applied").ShouldBeFalse();
            foreach (var (tag, type) in referrers)
            {
                var image = data.Tags[tag];
                var descriptor = found.Single(one => one.GetProperty("digest").GetString() == $"{image.Target}");
                descriptor.GetProperty("artifactType").GetString().ShouldBe(type);
                descriptor.GetProperty("size").GetInt64().ShouldBe(image.Blobs[image.Target].Length);
                descriptor.GetProperty("mediaType").GetString().ShouldBe(Manifest.DetectMediaType(image.Blobs[image.Target]));
                descriptor.GetProperty("annotations").GetProperty("org.example.note").GetString().ShouldBe("a \"note\" <of> mine");
            }
        }

        foreach (var answer in await data.AskAsync($"{Base}/referrers/{data.Subject}?artifactType={referrers[1].Type}", 200))
        {
            answer.Headers["OCI-Filters-Applied"].ShouldBe("artifactType");
            ReferrersOf(answer).ShouldHaveSingleItem().GetProperty("digest").GetString().ShouldBe($"{data.Tags["sbom"].Target}");
        }
    }

    [Fact]
    public async Task A_manifest_that_nothing_refers_to_has_an_empty_list() =>
        (await data.AskAsync($"{Base}/referrers/{Absent}", 200)).ShouldAllBe(answer => ReferrersOf(answer).Length == 0);

    private static string[] TagsOf(RawResponse answer)
    {
        using var document = JsonDocument.Parse(answer.Body.ToArray());
        document.RootElement.GetProperty("name").GetString().ShouldBe($"{ConformanceData.Registry}/{ConformanceData.Repository}");
        return [.. document.RootElement.GetProperty("tags").EnumerateArray().Select(tag => tag.GetString()!)];
    }

    private static JsonElement[] ReferrersOf(RawResponse answer)
    {
        answer.Headers["Content-Type"].ShouldBe(MediaTypes.OciIndex);
        using var document = JsonDocument.Parse(answer.Body.ToArray());
        var index = document.RootElement.Clone();
        index.GetProperty("schemaVersion").GetInt32().ShouldBe(2);
        index.GetProperty("mediaType").GetString().ShouldBe(MediaTypes.OciIndex);
        return [.. index.GetProperty("manifests").EnumerateArray()];
    }

    private async Task ShouldServeAsync(string path, Digest digest, byte[] bytes, string contentType)
    {
        foreach (var answer in await data.AskAsync(path, 200))
        {
            answer.Status.ShouldBe(200, path);
            answer.Body.ToArray().ShouldBe(bytes, path);
            answer.Headers["Content-Type"].ShouldBe(contentType, path);
            answer.Headers["Docker-Content-Digest"].ShouldBe($"{digest}", path);
        }

        foreach (var agent in new[] { data.Holder, data.Other })
        {
            using var client = await RawClient.ConnectAsync(agent.Registry);
            await client.SendAsync("HEAD", path, "Connection: close");
            var head = await client.ReadHeadAsync();
            head.Status.ShouldBe(200, path);
            head.ContentLength.ShouldBe(bytes.Length, path);
            head.Headers["Content-Type"].ShouldBe(contentType, path);
        }
    }
}
