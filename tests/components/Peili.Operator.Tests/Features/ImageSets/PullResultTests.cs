using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>Only the registry's own 404 means that it has deleted an image. The errors are containerd's.</summary>
public sealed class PullResultTests
{
    private const string Prefix = "rpc error: code = NotFound desc = failed to pull and unpack image \"r.test/a:1\": ";

    [Theory]
    [InlineData("failed to resolve reference \"r.test/a:1\": r.test/a:1: not found", true)]
    [InlineData("failed to resolve image: r.test/a:1: not found", true)]
    [InlineData("httpReadSeeker: failed open: content at http://127.0.0.1:29950/v2/a/manifests/1 not found: not found", false)]
    [InlineData("failed to copy: httpReadSeeker: failed open: could not fetch content descriptor sha256:0 from remote: not found", false)]
    [InlineData("no match for platform in manifest: not found", false)]
    public void A_failed_download_is_no_deletion(string error, bool isDeleted) =>
        new PullResult("r.test/a:1", IsPulled: false, "ErrImagePull", Prefix + error).IsNotFound.ShouldBe(isDeleted);
}
