using System.Globalization;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>
/// The header by which a holder passes on when the registry last saw a pull of a manifest. It has the age in seconds, because the clocks
/// of nodes differ. A response has it only for a request that has it, and not if that request is to report the pull.
/// </summary>
internal static class LastPullHeader
{
    public const string Name = "Peili-Last-Pull";

    public static TimeSpan? Read(HttpResponseMessage response) =>
        response.Headers.TryGetValues(Name, out var values)
        && int.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? TimeSpan.FromSeconds(seconds)
            : null;

    /// <summary>Rounds up, so that a time does not get younger as it is passed on.</summary>
    public static void Write(HttpResponse response, TimeSpan age) =>
        response.Headers[Name] = Math.Ceiling(age.TotalSeconds).ToString("0", CultureInfo.InvariantCulture);
}
