namespace Peili.Operator.Features.ImageSets;

/// <summary>State of one image of a pull pod.</summary>
/// <param name="Image">The reference, as in the spec.</param>
/// <param name="IsPulled">Whether the kubelet has pulled it.</param>
/// <param name="Reason">Why it cannot, in one word; null if it can, or is at it.</param>
/// <param name="Message">The error of the registry or the node.</param>
internal sealed record PullResult(string Image, bool IsPulled, string? Reason = null, string Message = "")
{
    public const string ImageGone = "ImageGone";
    public const string OtherDigest = "OtherDigest";
    public const string PlatformMissing = "PlatformMissing";
    public const string PodRefused = "PodRefused";
    public const string PullDenied = "PullDenied";

    /// <summary>The pulled image with its digest, as kubelet reports it; empty if it does not.</summary>
    public string ImageId { get; init; } = "";

    /// <summary>What the failure says about other nodes.</summary>
    public FailureKind Kind => Reason switch
    {
        OtherDigest => FailureKind.OtherDigest,
        _ when Reason == PlatformMissing || Mentions("no match for platform") => FailureKind.Platform,
        _ when Mentions("no space left on device") || Mentions("read-only file system") => FailureKind.Node,
        "ErrImagePull" or "ImagePullBackOff" or "InvalidImageName" or "RegistryUnavailable" => FailureKind.Shared,
        PodRefused or PullDenied => FailureKind.Shared,
        _ => FailureKind.Node,
    };

    /// <summary>Whether kubelet has refused a pod because its requests do not fit on the node.</summary>
    public static bool IsOutOfResources(string? reason) => reason?.StartsWith("OutOf", StringComparison.Ordinal) == true;

    /// <summary>Whether nothing more is to be expected of this pod.</summary>
    public bool IsSettled => IsPulled || Reason is not null;

    /// <summary>
    /// Whether the registry does not have the image, in the words of containerd. If a download fails after the name was resolved,
    /// containerd reports the agent's 404 whatever the registry's reason was.
    /// </summary>
    public bool IsNotFound => Kind == FailureKind.Shared && Mentions("failed to resolve")
        && (Message.Contains("code = NotFound", StringComparison.Ordinal)
            || Message.TrimEnd().EndsWith("not found", StringComparison.Ordinal));

    /// <summary>Whether the registry has rejected the credentials, in the words of containerd.</summary>
    public bool IsUnauthorized => Reason is "ErrImagePull" or "ImagePullBackOff"
        && (Mentions("401 Unauthorized") || Mentions("403 Forbidden") || Mentions("pull access denied")
            || Mentions("authorization failed") || Mentions("no basic auth credentials"));

    private bool Mentions(string text) => Message.Contains(text, StringComparison.Ordinal);
}
