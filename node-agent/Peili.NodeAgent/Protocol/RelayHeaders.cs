using System.Globalization;

namespace Peili.NodeAgent.Protocol;

/// <summary>What a parent says of itself.</summary>
internal static class RelayHeaders
{
    /// <summary>The nodes from the origin down to the parent, itself included, with blanks between.</summary>
    public const string Path = "X-Peili-Path";

    /// <summary>Nodes to ask instead, with blanks between; together with status 503.</summary>
    public const string Instead = "X-Peili-Instead";

    /// <summary>The bytes that the parent has so far; together with status 503. Agents before 0.3.0 do not send it.</summary>
    private const string Received = "X-Peili-Received";

    private const int MostNames = 32;

    public static long ReadReceived(HttpResponseMessage response) =>
        response.Headers.TryGetValues(Received, out var values)
        && long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? bytes : 0;

    public static void WriteReceived(HttpResponse response, long bytes) =>
        response.Headers[Received] = bytes.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads node names.</summary>
    public static string[] ReadNames(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) ? [.. values.First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Take(MostNames)] : [];

    /// <summary>Writes node names.</summary>
    public static void WriteNames(HttpResponse response, string header, IEnumerable<string> names) => response.Headers[header] = string.Join(' ', names);
}
