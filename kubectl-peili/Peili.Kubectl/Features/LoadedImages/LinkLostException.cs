namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The way to the cluster has failed for so long that the command gives up.</summary>
internal sealed class LinkLostException(string message, Exception innerException) : IOException(message, innerException);
