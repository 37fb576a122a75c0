using System.Globalization;

namespace Peili.Containerd.Configuration;

/// <summary>A containerd release's number, which decides how it reads its configuration.</summary>
/// <param name="Major">The first number.</param>
/// <param name="Minor">The second.</param>
/// <param name="Patch">The third.</param>
public readonly record struct ReleaseNumber(int Major, int Minor, int Patch) : IComparable<ReleaseNumber>
{
    /// <summary>Stands in for a release that is not known.</summary>
    public static ReleaseNumber Newest { get; } = new(int.MaxValue, 0, 0);

    /// <summary>
    /// True for the containerd of k3s and RKE2, a fork that asks the registry only if hosts.toml has <c>server</c> or no hosts.
    /// </summary>
    public bool IsK3s { get; init; }

    /// <summary>Reads the number at the start of what containerd calls its version, such as <c>1.6.20~ds1</c> or <c>v2.1.4-k3s1</c>.</summary>
    /// <returns>False when there is none.</returns>
    public static bool TryParse(string? version, out ReleaseNumber number)
    {
        var parts = (version ?? string.Empty).TrimStart('v').Split('.', 3);
        number = default;
        if (parts.Length < 2 || Digits(parts[0]) is not { } major || Digits(parts[1]) is not { } minor)
        {
            return false;
        }

        number = new ReleaseNumber(major, minor, parts.Length > 2 ? Digits(parts[2]) ?? 0 : 0)
        {
            IsK3s = version!.Contains("k3s", StringComparison.OrdinalIgnoreCase),
        };
        return true;
    }

    /// <inheritdoc/>
    public int CompareTo(ReleaseNumber other) => (Major, Minor, Patch).CompareTo((other.Major, other.Minor, other.Patch));

    /// <summary>Whether <paramref name="left"/> is the older one.</summary>
    public static bool operator <(ReleaseNumber left, ReleaseNumber right) => left.CompareTo(right) < 0;

    /// <summary>Whether <paramref name="left"/> is the newer one.</summary>
    public static bool operator >(ReleaseNumber left, ReleaseNumber right) => left.CompareTo(right) > 0;

    /// <summary>Whether <paramref name="left"/> is older or the same.</summary>
    public static bool operator <=(ReleaseNumber left, ReleaseNumber right) => left.CompareTo(right) <= 0;

    /// <summary>Whether <paramref name="left"/> is newer or the same.</summary>
    public static bool operator >=(ReleaseNumber left, ReleaseNumber right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public override string ToString() => $"{Major}.{Minor}.{Patch}";

    /// <summary>The number that the text begins with.</summary>
    private static int? Digits(string text) =>
        int.TryParse(string.Concat(text.TakeWhile(char.IsAsciiDigit)), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
