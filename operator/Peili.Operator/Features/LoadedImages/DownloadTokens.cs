using System.Security.Cryptography;
using System.Text;
using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>
/// The tokens for reading loaded images from the agents. An agent cannot distinguish a forwarded port from a local user, and
/// <c>kubectl peili save</c> may write nothing. So the token is in the status, which only the readers of a LoadedImage get.
/// </summary>
internal static class DownloadTokens
{
    private const int Length = 64;

    /// <summary>Returns the token of the last plan, else that of the status, else a new one.</summary>
    /// <param name="image">The object.</param>
    /// <param name="last">The object of the same name in the last plan. Its token may not have reached the status yet.</param>
    public static string Choose(LoadedImage image, PlannedImage? last)
    {
        if (last is not null && last.Image.Metadata.Uid == image.Metadata.Uid)
        {
            return last.DownloadToken;
        }

        return image.Status?.DownloadToken is { Length: Length } stored ? stored : RandomNumberGenerator.GetHexString(Length);
    }

    /// <summary>Agents get only the digest, so that their stored lists hold no secret.</summary>
    public static string DigestOf(string token) => Digest.Compute(Encoding.UTF8.GetBytes(token)).ToString();
}
