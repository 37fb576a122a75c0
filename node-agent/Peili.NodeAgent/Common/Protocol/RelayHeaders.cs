using System.Globalization;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What a parent says of itself.</summary>
internal static class RelayHeaders
{
    /// <summary>The nodes from the origin down to the parent, itself included, with blanks between.</summary>
    public const string Path = "X-Peili-Path";

    /// <summary>Nodes to ask instead, with blanks between; together with status 503.</summary>
    public const string Instead = "X-Peili-Instead";

    /// <summary>The nodes that the parent's pull has left, and confirmed as slow.</summary>
    public const string LeftPeers = "X-Peili-Left-Peers";

    /// <summary>The bytes that the parent has so far; together with status 503.</summary>
    private const string Received = "X-Peili-Received";

    /// <summary>The milliseconds that the sender's zone has lost to other zones.</summary>
    private const string ZoneDelay = "X-Peili-Zone-Delay";

    private const int MostNames = 32;

    public static long ReadReceived(HttpResponseMessage response) => ReadNumber(response, Received);

    public static TimeSpan ReadZoneDelay(HttpResponseMessage response) =>
        TimeSpan.FromMilliseconds(Math.Min(ReadNumber(response, ZoneDelay), int.MaxValue));

    public static void WriteZoneDelay(HttpResponse response, TimeSpan delay) =>
        response.Headers[ZoneDelay] = delay > TimeSpan.Zero ? delay.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture) : null;

    public static void WriteReceived(HttpResponse response, long bytes) =>
        response.Headers[Received] = bytes.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads node names.</summary>
    public static string[] ReadNames(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) ? [.. values.First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Take(MostNames)] : [];

    /// <summary>Writes node names.</summary>
    public static void WriteNames(HttpResponse response, string header, IEnumerable<string> names) => response.Headers[header] = string.Join(' ', names);

    private static long ReadNumber(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values)
        && long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
