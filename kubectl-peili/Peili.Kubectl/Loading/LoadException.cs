namespace Peili.Kubectl.Loading;

/// <summary>An image is refused, or is not loaded. The message may have further lines with commands.</summary>
internal sealed class LoadException(string message) : Exception(message);
