using Peili.Containerd.Configuration;

namespace Peili.Containerd.Daemon;

/// <summary>A program that containerd runs to decompress gzip layers, in place of its own slower code, if it is on its PATH.</summary>
/// <param name="Name">What containerd looks for.</param>
/// <param name="Switch">The environment variable that disables it.</param>
public sealed record GzipProgram(string Name, string Switch)
{
    /// <summary>The faster one, known to containerd 2.0 and newer.</summary>
    public static GzipProgram Igzip { get; } = new("igzip", "CONTAINERD_DISABLE_IGZIP");

    /// <summary>The one that every release knows.</summary>
    public static GzipProgram Unpigz { get; } = new("unpigz", "CONTAINERD_DISABLE_PIGZ");

    /// <summary>Those that a release looks for, in its order.</summary>
    public static IReadOnlyList<GzipProgram> Of(ReleaseNumber release) => release.UsesIgzip ? [Igzip, Unpigz] : [Unpigz];

    /// <summary>Whether an environment disables it, by one of the words that Go takes for true.</summary>
    public bool IsDisabledBy(IReadOnlyDictionary<string, string> environment) => environment.GetValueOrDefault(Switch) is "1" or "t" or "T" or "true" or "True" or "TRUE";
}
