using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Coverage;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Features.Coverage;

/// <summary>The grant that <c>/copies</c> reports for an image.</summary>
public sealed class GrantPredictionTests(Nodes nodes)
{
    private static readonly ContentRequest s_image = ContentRequest.Parse("registry.test/predicted:1")!;
    private static readonly Digest s_first = Digest.Of(Enumerable.Repeat((byte)1, 32).ToArray());
    private static readonly Digest s_second = Digest.Of(Enumerable.Repeat((byte)2, 32).ToArray());

    [Fact]
    public async Task Grants_of_single_images_count_for_the_digest_that_the_tag_resolves_to()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "a", [], options => options with { ResolveTags = TagResolution.WhenUpstreamDown });
        var store = agent.Services.GetRequiredService<GrantStore>();
        var expired = SecretOf(1, createdAt: 1000);
        expired.UnusedDays = GrantLists.MaxUnusedDays;
        expired.Images.Add(GrantedImages.Describe(s_image.Path, s_first, default));

        Add(expired);
        (await PredictAsync(s_first)).ShouldBe("Credentials 1000");
        (await PredictAsync(s_second)).ShouldBe("None ");

        Add(SecretOf(2, createdAt: 2000));
        (await PredictAsync(s_first)).ShouldBe("Credentials 1000");
        (await PredictAsync(s_second)).ShouldBe("Credentials 2000");

        var imported = GrantedImages.Describe(s_image.Path, s_second, default);
        store.Merge(store.Get(s_image.QualifiedRepository).WithImport(imported, DateTimeOffset.UtcNow), isAwaited: true);
        (await PredictAsync(s_first)).ShouldBe("Credentials 1000");
        (await PredictAsync(s_second)).ShouldBe("Everybody ");

        void Add(Grant grant) => store.Merge(new GrantList { Repository = s_image.QualifiedRepository, Grants = { grant } }, true);

        async Task<string> PredictAsync(Digest digest)
        {
            var copies = ImageCopies.Of(s_image.QualifiedName, PullObstacle.None) with { Digest = digest.ToString() };
            var prediction = agent.Services.GetRequiredService<GrantPrediction>();
            var result = await prediction.AddAsync(copies, s_image, TestContext.Current.CancellationToken);
            return $"{result.Grant} {result.GrantedSince?.ToUnixTimeMilliseconds()}";
        }
    }

    private static Grant SecretOf(int number, long createdAt) =>
        new() { Id = ByteString.CopyFromUtf8($"{number,CredentialHashes.Length}"), CreatedAt = createdAt, ChangedAt = 5000 };
}
