using System.Security.Cryptography;
using System.Text;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>A text of <c>_default/hosts.toml</c> with which containerd is expected to fall back to the registry.</summary>
/// <param name="Fingerprint">Hash of the text and the containerd release that reads it.</param>
/// <param name="HasMirrors">Whether the text has hosts besides the agent.</param>
internal sealed record HostsRevision(string Fingerprint, bool HasMirrors)
{
    /// <summary>
    /// The revision that is on disk after the edits. Null if the agent is not in <c>_default</c>, or the registry is left out on purpose.
    /// </summary>
    public static HostsRevision? Of(string directory, HostsSettings settings, HostsEdits edits, Uri agent)
    {
        if (!settings.Upstream || edits.DefaultText is not { } text)
        {
            return null;
        }

        var release = settings.Releases[^1];
        var folder = new HostsFolder(Path.Combine(directory, HostsDirectory.Default), Encoding.UTF8.GetBytes(text), []);
        var hosts = HostsInForce.Read(folder, release).Hosts;
        return hosts is [.., { Url.Length: 0 }]
            ? new HostsRevision(
                Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{release}\n{text}"))),
                hosts.SkipLast(1).Any(host => !Uri.TryCreate(host.Url, UriKind.Absolute, out var url) || url.Authority != agent.Authority))
            : null;
    }
}
