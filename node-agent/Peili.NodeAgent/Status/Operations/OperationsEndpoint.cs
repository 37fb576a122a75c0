using System.Net;
using Peili.AgentApi.Reports.Status;
using Peili.Hosting.Pages;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Hosts;
using static Peili.NodeAgent.Status.Operations.OperationsResponses;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>Serves probes, status, metrics and the read-only routes of features, on loopback.</summary>
internal sealed class OperationsEndpoint(
    Readiness readiness,
    StatusReport status,
    Holders holders,
    NodeHealth nodeHealth,
    ProbeLog probes,
    AgentMetrics metrics,
    IEnumerable<IOperationsRoutes> features)
{
    private const string Usage = "/livez, /readyz, /metrics, /status, /locate?ref=, /check and /probe?id= are served here";

    public async Task HandleAsync(HttpContext http)
    {
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.Headers.Allow = "GET, HEAD";
            await WriteLineAsync(http, HttpStatusCode.MethodNotAllowed, "only GET and HEAD are served here");
            return;
        }

        if (!IsForProbes(http.Request.Path.Value) && PageSecurity.Refuse(http) is var (refused, why))
        {
            await WriteLineAsync(http, refused, why);
            return;
        }

        PageSecurity.AddHeaders(http.Response);
        await (http.Request.Path.Value switch
        {
            "/livez" => WriteLineAsync(http, HttpStatusCode.OK, "ok"),
            "/readyz" when readiness.WhyNot is { } reason => WriteLineAsync(http, HttpStatusCode.ServiceUnavailable, reason),
            "/readyz" => WriteLineAsync(http, HttpStatusCode.OK, "ok"),
            "/status" => WriteJsonAsync(http, status.Read(), AgentStatusJson.Default.AgentStatus),
            MetricsEndpoint.Path => metrics.ScrapeAsync(http),
            "/locate" => LocateAsync(http),
            "/probe" => WriteJsonAsync(http, Probe(http), ProbeReportJson.Default.ProbeReport),
            "/check" when nodeHealth.ReadCheck() is { } report => WriteJsonAsync(http, report, OperationsJson.Default.CheckReport),
            "/check" => WriteLineAsync(http, HttpStatusCode.ServiceUnavailable, "the first check is still running"),
            _ => AnswerOtherAsync(http),
        });
    }

    /// <summary>What kubelet, systemd and Prometheus ask for, under whatever name they know.</summary>
    private static bool IsForProbes(string? path) => path is "/livez" or "/readyz" or "/metrics" or "/probe";

    private Task AnswerOtherAsync(HttpContext http)
    {
        foreach (var feature in features)
        {
            if (feature.FindHandler(http.Request.Path.Value) is { } handleAsync)
            {
                return handleAsync(http);
            }
        }

        return WriteLineAsync(http, HttpStatusCode.NotFound, string.Join(", ", features.Select(feature => feature.Usage).Append(Usage)));
    }

    private ProbeReport Probe(HttpContext http)
    {
        var allowed = probes.Find((string?)http.Request.Query["id"] ?? string.Empty);
        return new ProbeReport(allowed is not null, allowed == true);
    }

    private async Task LocateAsync(HttpContext http)
    {
        var reference = (string?)http.Request.Query["ref"] ?? string.Empty;
        if (await holders.LocateAsync(reference, http.RequestAborted) is { } report)
        {
            await WriteJsonAsync(http, report, AgentStatusJson.Default.LocateReport);
            return;
        }

        var quoted = RegistryError.Quote(reference);
        var error = $"ref must be a digest (sha256:...) or an image's name (docker.io/library/redis:7), not {quoted}";
        await WriteLineAsync(http, HttpStatusCode.BadRequest, error);
    }
}
