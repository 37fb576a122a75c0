using System.Globalization;
using Peili.Containerd;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>The digest that a tag has on one node.</summary>
/// <param name="Digest">The manifest or index.</param>
/// <param name="Completeness">How much of it the node has for the platform that asks.</param>
/// <param name="NamedAt">The time at which the registry named this digest to the node.</param>
internal sealed record TagVersion(Digest Digest, ImageCompleteness Completeness, DateTimeOffset NamedAt)
{
    /// <summary>Header of a peer's HEAD request for a tag: the architecture of the node that asks.</summary>
    public const string RequestHeader = "Peili-Architecture";

    /// <summary>
    /// Header of the response: completeness, Unix time in milliseconds, and any <see cref="Gap"/>, such as <c>Complete 1798156800000</c>.
    /// </summary>
    public const string ResponseHeader = "Peili-Tag-Version";

    private const int MaxArchitectureLength = 16;

    /// <summary>What the node lacks of the other entries for the platform. It is only reported.</summary>
    public EntryGap Gap { get; init; }

    /// <summary>False if the node could not read <see cref="NamedAt"/>.</summary>
    public bool HasTime => NamedAt > DateTimeOffset.UnixEpoch;

    /// <summary>The value of <see cref="ResponseHeader"/>.</summary>
    public string HeaderValue => string.Create(
        CultureInfo.InvariantCulture, $"{Completeness} {NamedAt.ToUnixTimeMilliseconds()}{(Gap == EntryGap.None ? "" : $" {Gap}")}");

    /// <summary>Returns true if a request's text can be the name of an architecture.</summary>
    public static bool IsArchitecture(string text) => text.Length is > 0 and <= MaxArchitectureLength
        && text.All(character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character));

    /// <summary>Reads a peer's response. Without a valid header, completeness and time are unknown.</summary>
    public static TagVersion Parse(Digest digest, string? header) =>
        header?.Split(' ') is [var word, var number, .. var rest]
        && Enum.TryParse<ImageCompleteness>(word, out var completeness) && Enum.IsDefined(completeness)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
        && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new TagVersion(digest, completeness, DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)) { Gap = ParseGap(rest) }
            : new TagVersion(digest, ImageCompleteness.Unknown, DateTimeOffset.UnixEpoch);

    /// <summary>Returns the newest of the most complete versions. The order of the input does not matter.</summary>
    public static TagVersion? Choose(IEnumerable<TagVersion> versions) => versions
        .OrderByDescending(version => version.Completeness)
        .ThenByDescending(version => version.NamedAt.ToUnixTimeMilliseconds())
        .ThenBy(version => version.Digest.Hex, StringComparer.Ordinal)
        .FirstOrDefault();

    private static EntryGap ParseGap(string[] words) =>
        words is [var word, ..] && Enum.TryParse<EntryGap>(word, out var gap) && Enum.IsDefined(gap) ? gap : EntryGap.None;
}
