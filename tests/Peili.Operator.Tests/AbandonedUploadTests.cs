using Peili.Containerd.Tests.Support;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Operator.Loading;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests;

/// <summary>Uploads whose plugin was killed, on a real API server.</summary>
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
                    scene.Time.Leap(AbandonedUploads.Timeout / 20);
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
}
