using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.PullApi;

/// <summary>The choice among holders that disagree on a tag.</summary>
public sealed class TagVersionTests : IDisposable
{
    private readonly TestDirectory _root = new();
    private readonly HashSet<Digest> _held = [];

    public void Dispose() => _root.Dispose();

    [Fact]
    public void The_newest_complete_version_wins_in_any_order()
    {
        TagVersion[] versions =
        [
            Version(1, ImageCompleteness.Complete, 10), Version(2, ImageCompleteness.Complete, 20),
            Version(3, ImageCompleteness.Complete, 20),
            Version(4, ImageCompleteness.Partial, 30), Version(5, ImageCompleteness.OtherPlatform, 40), TagVersion.Parse(DigestOf(6), null),
        ];
        var random = new Random(1);
        for (var round = 0; round < 100; round++)
        {
            random.Shuffle(versions);
            TagVersion.Choose(versions).ShouldBe(Version(2, ImageCompleteness.Complete, 20));
        }
    }

    [Theory]
    [InlineData("Complete 20000", true)]
    [InlineData("Complete 20000 later-field", true)]
    [InlineData(null, false)]
    [InlineData("Complete", false)]
    [InlineData("Complete -1", false)]
    [InlineData("17 20000", false)]
    [InlineData("Complete 999999999999999999", false)]
    public void A_header_that_cannot_be_read_leaves_completeness_and_time_unknown(string? header, bool isValid) =>
        TagVersion.Parse(DigestOf(1), header)
            .ShouldBe(isValid ? Version(1, ImageCompleteness.Complete, 20) : Version(1, ImageCompleteness.Unknown, 0));

    [Fact]
    public void An_index_is_complete_only_for_the_platforms_whose_layers_are_here()
    {
        var (amd64, arm64) = (Image("amd64", Put("layer")), Image("arm64", DigestOf(9)));
        var index = Put($$"""{"manifests":[{{Entry(amd64, "amd64")}},{{Entry(arm64, "arm64")}},{{Entry(DigestOf(8), "s390x")}}]}""");

        Check(index, "amd64").ShouldBe(ImageCompleteness.Complete);
        Check(index, "arm64").ShouldBe(ImageCompleteness.Partial);
        Check(index, "s390x").ShouldBe(ImageCompleteness.OtherPlatform);
        Check(index, "riscv64").ShouldBe(ImageCompleteness.OtherPlatform);
        Check(amd64, "arm64").ShouldBe(ImageCompleteness.OtherPlatform, "a single manifest names its platform in the config");
        Check(Put("<html>"), "amd64").ShouldBe(ImageCompleteness.OtherPlatform);
    }

    [Fact]
    public void A_pull_in_an_outage_keeps_the_time_of_its_source_until_the_registry_answers_again()
    {
        const string Name = "registry.test/app:1";
        var time = new FakeTimeProvider();
        var source = Version(1, ImageCompleteness.Complete, 10);
        AdoptedTags Start() => new(TestOptions.Default with { StatePath = _root.Path }, time, NullLogger<AdoptedTags>.Instance);
        Start().Add(Name, source);
        var inOutage = time.GetUtcNow();
        time.Advance(TimeSpan.FromMinutes(1));

        Start().NamedAt(Name, source.Digest, inOutage).ShouldBe(source.NamedAt);
        Start().NamedAt(Name, DigestOf(2), inOutage).ShouldBe(inOutage);
        Start().Release(Name);
        time.Advance(TimeSpan.FromSeconds(1));

        Start().NamedAt(Name, source.Digest, inOutage).ShouldBe(source.NamedAt, "the registry may have refused the pull");
        Start().NamedAt(Name, source.Digest, time.GetUtcNow()).ShouldBe(time.GetUtcNow());
    }

    private static Digest DigestOf(byte number) => Digest.Of([.. Enumerable.Repeat(number, Digest.ByteLength)]);

    private static TagVersion Version(byte digest, ImageCompleteness completeness, int seconds) =>
        new(DigestOf(digest), completeness, DateTimeOffset.FromUnixTimeSeconds(seconds));

    private static string Entry(Digest manifest, string architecture) =>
        $$"""{"digest":"{{manifest}}","platform":{"os":"linux","architecture":"{{architecture}}"} }""";

    private Digest Image(string architecture, Digest layer)
    {
        var config = Put($$"""{"os":"linux","architecture":"{{architecture}}"}""");
        return Put($$"""{"config":{"digest":"{{config}}"},"layers":[{"digest":"{{layer}}"}]}""");
    }

    private Digest Put(string content)
    {
        var digest = Digest.Of(SHA256.HashData(Encoding.UTF8.GetBytes(content)));
        Directory.CreateDirectory(_root.PathOf("blobs/sha256"));
        _root.Write($"blobs/sha256/{digest.Hex}", content);
        _held.Add(digest);
        return digest;
    }

    private ImageCompleteness Check(Digest target, string architecture) =>
        new PlatformContent(new ContentStore(_root.Path), _held.Contains, Platform.Linux(architecture)).Check(target);
}
