using Microsoft.AspNetCore.Builder;
using OpenTelemetry.Metrics;

namespace Peili.Hosting;

/// <summary>Answers scrapes with OpenTelemetry's Prometheus exporter, behind listeners and checks of our own.</summary>
public sealed class MetricScrapes
{
    private const string Text = "text/plain";

    private readonly RequestDelegate _exporter;

    /// <summary>Makes one for a provider that was built with <see cref="AddTo"/>.</summary>
    /// <param name="provider">Whose metrics are scraped.</param>
    /// <param name="services">The application's.</param>
    public MetricScrapes(MeterProvider provider, IServiceProvider services) => _exporter = new ApplicationBuilder(services)
        .UseOpenTelemetryPrometheusScrapingEndpoint(provider, predicate: _ => true, path: null, configureBranchedPipeline: null, optionsName: null)
        .Build();

    /// <summary>Has a provider's metrics exported when they are scraped, each scrape anew, and nothing but them.</summary>
    public static MeterProviderBuilder AddTo(MeterProviderBuilder builder) => builder.AddPrometheusExporter(options =>
    {
        options.ScrapeResponseCacheDurationMilliseconds = 0;
        options.ScopeInfoEnabled = false;
        options.TargetInfoEnabled = false;
    });

    /// <summary>Answers one scrape; anything but GET and HEAD with 405.</summary>
    public Task AnswerAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.Headers.Allow = "GET, HEAD";
            http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return Task.CompletedTask;
        }

        // Prometheus takes both formats and would rather have OpenMetrics, in which a counter is two series: one more for when it was created.
        if (http.Request.Headers.Accept.ToString().Contains(Text, StringComparison.OrdinalIgnoreCase))
        {
            http.Request.Headers.Accept = Text;
        }

        return _exporter(http);
    }
}
