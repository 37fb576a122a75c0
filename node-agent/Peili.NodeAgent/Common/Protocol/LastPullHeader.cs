using System.Globalization;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>
/// The header by which a holder passes on when the registry last saw a pull of a manifest. It has the age in seconds, because the clocks
/// of nodes differ. In a request, it has a <see cref="ReportStep"/>.
/// </summary>
internal static class LastPullHeader
{
    public const string Name = "Peili-Last-Pull";

    public static ReportStep? ReadStep(HttpRequest request) => Enum.TryParse<ReportStep>(request.Headers[Name], out var step) ? step : null;

    public static TimeSpan? Read(HttpResponseMessage response) =>
        response.Headers.TryGetValues(Name, out var values)
        && int.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? TimeSpan.FromSeconds(seconds)
            : null;

    /// <summary>Rounds up, so that a time does not get younger as it is passed on.</summary>
    public static void Write(HttpResponse response, TimeSpan age) =>
        response.Headers[Name] = Math.Ceiling(age.TotalSeconds).ToString("0", CultureInfo.InvariantCulture);
}
