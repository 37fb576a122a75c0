using Peili.Crds;
using Peili.Terminal;

namespace Peili.Kubectl.Loading;

/// <summary>The output of <c>kubectl peili images</c>.</summary>
internal static class ImagesTable
{
    private const int ShortDigest = 19;

    /// <summary>Returns true if an image needs attention. Uploads and copies in progress do not.</summary>
    public static bool HasProblem(LoadedImage image) =>
        image.Spec.Content is not null && image.Status?.Find(LoadedImageStatus.Ready)?.Status == "False";

    public static void Write(TextReport report, IReadOnlyList<LoadedImage> images)
    {
        if (images.Count == 0)
        {
            report.Line("No image is loaded. kubectl peili load ARCHIVE loads one.");
            return;
        }

        Cell[] headings = ["IMAGE", "DIGEST", "SIZE", "PLATFORMS", "COPIES", "STATE", "NODES"];
        report.Table([headings, .. images.Select(image => RowOf(image, report.IsWide))]);
        foreach (var image in images.Where(HasProblem))
        {
            report.Paragraph(new Cell($"{image.Spec.Image}: {image.Status!.Find(LoadedImageStatus.Ready)!.Message}", Tint.Red));
        }
    }

    private static Cell[] RowOf(LoadedImage image, bool isWide)
    {
        var content = image.Spec.Content;
        var digest = content?.Digest ?? "-";
        var state = image.Spec.Upload is null ? image.Status?.Find(LoadedImageStatus.Ready)?.Reason : LoadedImageStatus.Uploading;
        return
        [
            image.Spec.Image,
            isWide ? digest : digest[..Math.Min(digest.Length, ShortDigest)],
            content is null ? "-" : ByteCount.Format(content.Size),
            string.Join(',', content?.Platforms ?? ["-"]),
            $"{image.Status?.Copies ?? 0}/{image.Spec.Copies}",
            new Cell(state ?? "Unknown", HasProblem(image) ? Tint.Red : Tint.None),
            string.Join(',', image.Status?.Nodes ?? []),
        ];
    }
}
