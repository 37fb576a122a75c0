using Peili.Crds;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>The decisions about one LoadedImage.</summary>
internal sealed class PlannedImage
{
    /// <summary>An agent that restarts has verified its copies within this time.</summary>
    private static readonly TimeSpan s_timeUntilLost = TimeSpan.FromSeconds(30);

    private DateTimeOffset? _withoutCopySince;

    /// <param name="image">The object.</param>
    /// <param name="last">The same object in the last plan; null if it is new.</param>
    public PlannedImage(LoadedImage image, PlannedImage? last)
    {
        Image = image;
        DownloadToken = DownloadTokens.Choose(image, last);

        // The status may not show the last plan's check yet, or another leader may have admitted the image since.
        var isLastNewer = last is not null && last.Image.Metadata.Uid == image.Metadata.Uid && !image.IsAdmitted();
        LastAdmission = isLastNewer ? last!.Admission : image.Status?.Admission;
        Admission = LastAdmission?.IsAbout(image.Spec) == true ? LastAdmission : null;
        if (last?.HasSpecOf(image) == true)
        {
            Invalidity = last.Invalidity;
            Parsed = last.Parsed;
            _withoutCopySince = last._withoutCopySince;
            return;
        }

        // An invalid upload must not cost the content its copies.
        var errors = LoadedImageValidation.Validate(image);
        var ofContent = errors.FirstOrDefault(error => !error.Field.StartsWith("spec.upload", StringComparison.Ordinal));
        if (errors is [var first, ..])
        {
            Invalidity = new LoadRefusal(LoadedImageReasons.InvalidImage, (ofContent ?? first).ToString());
        }

        Parsed = ofContent is null ? new ParsedImage(image.Spec, hasValidUpload: errors.Count == 0, DownloadToken) : null;
    }

    public LoadedImage Image { get; }

    public string Name => Image.Spec.Image;

    public string DownloadToken { get; }

    /// <summary>Null if its name or content is invalid.</summary>
    public ParsedImage? Parsed { get; }

    /// <summary>An error in its spec; null if there is none.</summary>
    public LoadRefusal? Invalidity { get; }

    /// <summary>The check before this plan, which may be that of another digest.</summary>
    public LoadedAdmission? LastAdmission { get; }

    /// <summary>The check of its name and content; null if no RegistryMirror has allowed them yet.</summary>
    public LoadedAdmission? Admission { get; set; }

    public bool IsAdmitted => Admission?.Admits(Image.Spec) == true;

    /// <summary>False if its spec cannot be sent to agents.</summary>
    public bool IsListed { get; set; }

    /// <summary>True if agents may resolve its name.</summary>
    public bool IsAllowed { get; set; }

    /// <summary>Why its content gets no new copies.</summary>
    public LoadRefusal? Refusal { get; set; }

    public IReadOnlyList<LoadNode> Keepers { get; set; } = [];

    /// <summary>True if it has copies, but none on a node that stays. A drain then waits for the next one.</summary>
    public bool HasOnlyLeavingHolders =>
        Keepers.Where(node => node.Holds(Image.Spec.Content!.Digest)).ToList() is [_, ..] holders && !holders.Exists(node => node.Stays);

    public LoadRefusal? UploadRefusal { get; set; }

    public LoadNode? UploadNode { get; set; }

    /// <summary>True if no node has had the content for longer than a restart, whatever the nodes still try.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Returns true if the nodes of a pool are to resolve the name, and may keep copies. Its spec must be valid.</summary>
    public bool BelongsTo(RegistryMirrorSpec pool) => Parsed!.IsAllowedBy(pool.LoadedImages)
        || (IsAdmitted && MirrorScope.FindRemedy(pool, Parsed.Reference, Admission!.Digest) is null);

    /// <summary>Updates <see cref="IsLost"/>. Returns the time until the image is lost; null if it has a copy, or is lost.</summary>
    public TimeSpan? ObserveCopies(DateTimeOffset now)
    {
        if (Image.Spec.Content is not { } content || Keepers.Any(node => node.Holds(content.Digest)))
        {
            _withoutCopySince = null;
            return null;
        }

        _withoutCopySince ??= now;
        var remaining = _withoutCopySince + s_timeUntilLost - now;
        IsLost = remaining <= TimeSpan.Zero || LoadStatusReport.SaysLost(Image.Status, Image.Metadata.Generation);
        return IsLost ? null : remaining;
    }

    /// <summary>Returns true if another version of the object differs at most in its status or metadata.</summary>
    public bool HasSpecOf(LoadedImage other) =>
        other.Metadata.Generation is { } generation && Image.Metadata.Generation == generation && Image.Metadata.Uid == other.Metadata.Uid;
}
