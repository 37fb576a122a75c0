namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>An image is refused, or is not loaded. The message may have further lines with commands.</summary>
internal sealed class LoadException(string message) : Exception(message)
{
    /// <summary>The reason of the LoadedImage's condition, if the operator has refused.</summary>
    public string? Reason { get; init; }

    /// <summary>True if the operator has found nodes, but none of the image's platforms.</summary>
    public bool IsForeignPlatform => Reason == "NoSuitableNode" && Message.Contains("it is built for", StringComparison.Ordinal);

    /// <summary>True if the operator does not respond, so that every other image would fail too.</summary>
    public bool IsOperatorSilent { get; init; }
}
