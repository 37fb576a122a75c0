using System.Globalization;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What a node tells its children of its own pull.</summary>
/// <param name="Limit">What limits the blob that the child has asked for.</param>
/// <param name="Rate">The bytes a second that its pull has received, over all blobs.</param>
/// <param name="Pace">The highest such rate that it knows in this rollout.</param>
/// <param name="Elapsed">The time since its pull began.</param>
internal sealed record ParentReport(RelayLimit Limit, long Rate, long Pace, TimeSpan Elapsed)
{
    public const string Header = "X-Peili-Pull";

    /// <summary>Returns the report of a node whose pull has ended long ago. Its pace is what it gets from the registry.</summary>
    public static ParentReport OfHolder(double upstreamRate) =>
        new(RelayLimit.None, Rate: 0, (long)upstreamRate, TransferTiming.MaxDownload);

    /// <summary>Returns null for a header that makes no sense. Later releases may add fields.</summary>
    public static ParentReport? Parse(string? header) =>
        header?.Split(' ').Select(ParseNumber).ToArray() is [{ } limit, { } rate, { } pace, <= int.MaxValue and { } milliseconds, ..]
        && limit <= (long)RelayLimit.None
            ? new ParentReport((RelayLimit)limit, rate, pace, TimeSpan.FromMilliseconds(milliseconds))
            : null;

    public static ParentReport? Read(HttpResponseMessage response) =>
        response.Headers.TryGetValues(Header, out var values) ? Parse(values.First()) : null;

    /// <summary>The header's value.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{(int)Limit} {Rate} {Pace} {Elapsed.TotalMilliseconds:0}");

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
