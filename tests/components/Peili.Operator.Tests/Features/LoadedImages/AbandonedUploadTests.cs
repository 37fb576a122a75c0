using Microsoft.Extensions.DependencyInjection;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Operator.Features.LoadedImages;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests.Features.LoadedImages;

/// <summary>Uploads whose plugin was killed, on a real API server.</summary>
[Tier(Tier.E2E)]
public sealed class AbandonedUploadTests(SharedControlPlane shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Upload_without_heartbeat_is_withdrawn_and_only_earlier_content_stays()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var content = new LoadedContent { Digest = $"sha256:{1:x64}", MediaType = "manifest", TargetSize = 1, Size = 1 };
        var upload = new LoadedUpload { Content = content, TokenDigest = content.Digest };
        var first = LoadedImage.Of("local.peili.invalid/first:1");
        var again = LoadedImage.Of("local.peili.invalid/again:1");
        await scene.Client.CreateAsync(CrdKinds.LoadedImage, first with { Spec = first.Spec with { Upload = upload } }, Cancellation);
        await scene.Client.CreateAsync(
            CrdKinds.LoadedImage, again with { Spec = again.Spec with { Upload = upload, Content = content } }, Cancellation);
        try
        {
            await Eventually.IsTrueAsync(
                async () =>
                {
                    scene.Time.Advance(AbandonedUploads.Timeout / 20);
                    var images = await scene.Client.ListAsync(CrdKinds.LoadedImage, new ListOptions(), Cancellation);
                    return images.Items is [{ Spec: { Upload: null, Content: not null } }];
                },
                "both uploads are withdrawn");
        }
        finally
        {
            await scene.KubectlAsync("delete", "loadedimages", "--all");
        }
    }

    [Fact]
    public async Task Upload_that_completes_just_before_its_deletion_stays()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var abandoned = ActivatorUtilities.CreateInstance<AbandonedUploads>(scene.Services);
        var content = new LoadedContent { Digest = $"sha256:{1:x64}", MediaType = "manifest", TargetSize = 1, Size = 1 };
        var blank = LoadedImage.Of("local.peili.invalid/late:1");
        var spec = blank.Spec with { Upload = new LoadedUpload { Content = content, TokenDigest = content.Digest } };
        var outdated = await scene.Client.CreateAsync(CrdKinds.LoadedImage, blank with { Spec = spec }, Cancellation);
        try
        {
            const string Commit = """
                [{"op": "copy", "from": "/spec/upload/content", "path": "/spec/content"}, {"op": "remove", "path": "/spec/upload"}]
                """;
            await scene.KubectlAsync("patch", "loadedimage", blank.Key.Name, "--type=json", "-p", Commit);
            await abandoned.WithdrawAsync(outdated, Cancellation);
            scene.Time.Leap(AbandonedUploads.Timeout);

            var refusal = await Should.ThrowAsync<ApiException>(() => abandoned.WithdrawAsync(outdated, Cancellation));

            refusal.IsConflict.ShouldBeTrue(refusal.Message);
            (await scene.Client.GetAsync(CrdKinds.LoadedImage, blank.Key, Cancellation)).ShouldNotBeNull();
        }
        finally
        {
            await scene.KubectlAsync("delete", "loadedimages", "--all");
        }
    }
}
