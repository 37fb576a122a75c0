using System.Runtime.InteropServices;

namespace Peili.Oci;

/// <summary>
/// An operating system and a processor, in containerd's normal form: <c>x86_64</c> is <c>amd64</c>, and the base variant is empty.
/// <see cref="ListFitting"/>, <see cref="ListFetched"/> and <see cref="Choose"/> are the only rules that pick entries of an index.
/// </summary>
public sealed record Platform
{
    private const string LinuxOs = "linux";

    /// <summary>Normalizes the fields of an index entry or a config. Without an operating system it is Linux.</summary>
    public Platform(string? os, string? architecture, string? variant = null)
    {
        Os = string.IsNullOrEmpty(os) ? LinuxOs : os.ToLowerInvariant();
        var statedArchitecture = architecture?.ToLowerInvariant() ?? "";
        Architecture = NormalizeArchitecture(statedArchitecture);
        Variant = NormalizeVariant(statedArchitecture, variant?.ToLowerInvariant() ?? "");
    }

    /// <summary>The platform of this machine. containerd pulls the base variant, also on a processor that could run a higher one.</summary>
    public static Platform Node { get; } = Linux(RuntimeInformation.OSArchitecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => "amd64",
        var other => other.ToString(),
    });

    /// <summary>Such as <c>linux</c>.</summary>
    public string Os { get; }

    /// <summary>Such as <c>amd64</c>.</summary>
    public string Architecture { get; }

    /// <summary>Such as <c>v3</c>; empty for the base variant of amd64 and arm64.</summary>
    public string Variant { get; }

    /// <summary>The platform of a node with this architecture.</summary>
    public static Platform Linux(string architecture) => new(LinuxOs, architecture);

    /// <summary>Reads <c>os/architecture</c> or <c>os/architecture/variant</c>. Returns null for anything else.</summary>
    public static Platform? ParseOrNull(string? text) => text?.Split('/') switch
    {
        [var os, var architecture] => new Platform(os, architecture),
        [var os, var architecture, var variant] => new Platform(os, architecture, variant),
        _ => null,
    };

    /// <summary>
    /// Returns the entries that containerd's transfer service fetches: those of exactly this platform, and then those without one.
    /// </summary>
    /// <remarks>It needs every manifest and config. Of entries that differ only in compression, it takes each layer from either.</remarks>
    public IReadOnlyList<IndexEntry> ListFitting(IReadOnlyList<IndexEntry> entries) =>
        [.. entries.Where(entry => entry.Platform == this && !entry.NeedsOsFeatures), .. entries.Where(entry => entry.Platform is null)];

    /// <summary>Returns the entries that any supported containerd may fetch: the fitting ones, and those with <c>os.features</c>.</summary>
    /// <remarks>containerd's own releases before 2.3 ignore that field.</remarks>
    public IReadOnlyList<IndexEntry> ListFetched(IReadOnlyList<IndexEntry> entries) =>
        [.. ListFitting(entries), .. entries.Where(entry => entry.Platform == this && entry.NeedsOsFeatures)];

    /// <summary>Returns the entry that containerd runs, and the only one that its older way to pull fetches; null if none fits.</summary>
    /// <remarks>containerd's older way to pull also falls back to 32 bits. Its transfer service does not, and nor does Peili.</remarks>
    public IndexEntry? Choose(IReadOnlyList<IndexEntry> entries) => ListFitting(entries) is [var first, ..] ? first : null;

    /// <summary>Such as <c>linux/amd64</c> or <c>linux/arm/v7</c>.</summary>
    public override string ToString() => Variant.Length == 0 ? $"{Os}/{Architecture}" : $"{Os}/{Architecture}/{Variant}";

    private static string NormalizeArchitecture(string architecture) => architecture switch
    {
        "x86_64" or "x86-64" => "amd64",
        "i386" => "386",
        "aarch64" => "arm64",
        "armhf" or "armel" => "arm",
        _ => architecture,
    };

    private static string NormalizeVariant(string architecture, string variant) => architecture switch
    {
        "i386" => "",
        "armhf" => "v7",
        "armel" => "v6",
        "amd64" or "x86_64" or "x86-64" when variant == "v1" => "",
        "arm64" or "aarch64" when variant is "8" or "v8" or "v8.0" => "",
        "arm" when variant == "" => "v7",
        "arm" when variant is "5" or "6" or "7" or "8" => $"v{variant}",
        _ => variant,
    };
}
