using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The output of <c>kubectl peili images</c>.</summary>
internal static class ImagesTable
{
    private const int ShortDigest = 19;

    /// <summary>Returns the condition Degraded if a part of the spec is not met, also while copies are made; otherwise null.</summary>
    public static Condition? ShortfallOf(LoadedImage image) =>
        image.Status?.Find(LoadedImageStatus.Degraded) is { Status: not "False" } degraded ? degraded : null;

    /// <summary>Returns true if an image needs attention. Copies in progress do not, nor does the one copy of a single node.</summary>
    public static bool HasProblem(LoadedImage image) => ShortfallOf(image) is { Status: "True", Reason: not "SingleNode" };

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
            report.Paragraph(new Cell($"{image.Spec.Image}: {ShortfallOf(image)!.Message}", Tint.Red));
        }
    }

    private static Cell[] RowOf(LoadedImage image, bool isWide)
    {
        var content = image.Spec.Content;
        var digest = content?.Digest ?? "-";
        var condition = ShortfallOf(image) ?? image.Status?.Find(LoadedImageStatus.Ready);
        var state = image.Spec.Upload is null ? condition?.Reason : LoadedImageStatus.Uploading;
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
