using System.Security.Cryptography;
using Grpc.Core;

namespace Peili.Containerd.Cri;

/// <summary>A pull of a made-up name, which shows where containerd sends its requests and how they end. It never stores an image.</summary>
public static class TestPull
{
    /// <summary>Returns a digest that no content has.</summary>
    /// <param name="prefix">Its beginning, by which the caller can recognize it.</param>
    public static string CreateDigest(string prefix = "sha256:")
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return prefix + RandomNumberGenerator.GetHexString(Digest.TextLength - prefix.Length, lowercase: true);
    }

    /// <summary>Runs the pull. Its error is the result, so nothing is thrown.</summary>
    /// <param name="cri">The node's containerd.</param>
    /// <param name="reference">The made-up name.</param>
    /// <param name="credentials">The credentials that containerd presents to hosts that ask for them.</param>
    /// <param name="cancellationToken">Ends the pull with the status <see cref="StatusCode.Cancelled"/>.</param>
    public static async Task<Status> RunAsync(
        CriClient cri, string reference, PullCredentials credentials, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cri);
        try
        {
            await cri.PullImageAsync(reference, credentials, cancellationToken);
            return new Status(StatusCode.OK, "pulled");
        }
        catch (RpcException exception)
        {
            return exception.Status;
        }
        catch (OperationCanceledException)
        {
            return new Status(StatusCode.Cancelled, "no result in time");
        }
    }
}
