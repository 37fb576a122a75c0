using System.Globalization;
using System.Net.Http.Headers;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>One <c>Range: bytes=</c> request (RFC 9110, section 14.1.2), before the length of the content is known.</summary>
/// <param name="First">First byte wanted, from 0; null for a suffix range.</param>
/// <param name="Last">Last byte wanted, inclusive; null for an open end. For a suffix range the number of bytes from the end.</param>
internal readonly record struct ByteRange(long? First, long? Last)
{
    /// <summary>True for <c>bytes=0-</c>: everything, but asked for as a range.</summary>
    public bool IsWhole => First == 0 && Last is null;

    /// <summary>Reads a Range header. Anything that is not exactly one well-formed byte range is no range (RFC 9110 lets a server ignore it).</summary>
    public static ByteRange? Parse(string? header)
    {
        if (!RangeHeaderValue.TryParse(header, out var value) || !value.Unit.Equals("bytes", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        // The parser accepts white space around the dash, which the RFC's grammar does not.
        var hasInnerSpace = header.AsSpan(header.IndexOf('=') + 1).Trim().ContainsAny(' ', '\t');
        return !hasInnerSpace && value.Ranges.ToArray() is [var range] ? new ByteRange(range.From, range.To) : null;
    }

    /// <summary>The bytes of a content of <paramref name="length"/> bytes that this range names; null when there are none (416).</summary>
    public ContentSlice? Of(long length)
    {
        if (First is not { } first)
        {
            var suffix = Math.Min(Last ?? 0, length);
            return suffix == 0 ? null : new ContentSlice(length - suffix, suffix);
        }

        return first >= length ? null : new ContentSlice(first, Math.Min(Last ?? long.MaxValue, length - 1) - first + 1);
    }

    /// <summary>The header's value.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"bytes={First}-{Last}");
}
