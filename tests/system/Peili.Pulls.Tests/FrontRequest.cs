using System.Net;

namespace Peili.Pulls.Tests;

/// <summary>One request that a <see cref="RegistryFront"/> answered.</summary>
/// <param name="Client">Who asked.</param>
/// <param name="Method">GET or HEAD.</param>
/// <param name="Path">For what.</param>
/// <param name="Status">The answer's status.</param>
public sealed record FrontRequest(IPAddress Client, string Method, string Path, int Status)
{
    /// <summary>Whether it carried the secret that is meant for a node's agent.</summary>
    public bool HasAgentSecret { get; init; }

    /// <summary>Whether containerd sent it for an agent's probe, which redirects it here.</summary>
    public bool IsProbe { get; init; }

    /// <summary>Whether it gave the contents of a blob.</summary>
    public bool IsBlobDownload => Method == "GET" && Status < 300 && Path.Contains("/blobs/", StringComparison.Ordinal);
}
