using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Peili.Hosting;
using Peili.Kubernetes.Configuration;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Features.Delivery;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Features.LoadedImages;
using Peili.Operator.Features.Page;
using Peili.Operator.Features.ProviderChecks;
using Peili.Operator.Mirror;

namespace Peili.Operator.Hosting;

/// <summary>Puts the operator together: everything <c>run</c> is made of, and the listeners of probes, metrics and page.</summary>
internal static class OperatorHost
{
    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Builds the operator, ready to run.</summary>
    /// <param name="options">What it was told.</param>
    /// <param name="configuration">Its API server.</param>
    /// <param name="replace">Puts other services in the place of the operator's own, for tests.</param>
    public static WebApplication Build(OperatorOptions options, ClusterConfiguration configuration, Action<IServiceCollection>? replace = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddLogfmt(options.LogLevel);
        builder.Services.UseLogFormat(options.LogFormat);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = 64;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Listen(options.ProbeAddress, endpoint => endpoint.Protocols = HttpProtocols.Http1);
            if (options.MetricsAddress is { } metricsAddress)
            {
                kestrel.Listen(metricsAddress, ListenForMetrics);
            }

            if (options.PageAddress is { } pageAddress)
            {
                kestrel.Listen(pageAddress, ListenForPage);
            }
        });

        builder.Services.AddCluster(options, configuration);
        builder.Services.AddMirror();
        builder.Services.AddDelivery();
        builder.Services.AddImageSets();
        builder.Services.AddLoadedImages();
        builder.Services.AddProviderChecks();
        builder.Services.AddPage(options);

        // Services stop in reverse order, so the controllers end before the informers that they read.
        AddProcess(builder.Services, options);
        replace?.Invoke(builder.Services);
        var host = builder.Build();
        var page = host.Services.GetRequiredService<OperatorPage>();

        // Made now, not at the first scrape: a counter counts only while somebody listens.
        var metrics = host.Services.GetRequiredService<MetricsEndpoint>();
        host.Run(http => http.Features.Get<IConnectionItemsFeature>()!.Items switch
        {
            var items when items.ContainsKey(typeof(MetricsEndpoint)) => metrics.HandleAsync(http),
            var items when items.ContainsKey(typeof(OperatorPage)) => page.HandleAsync(http),
            _ => ProbeAsync(http, host.Services.GetRequiredService<ClusterCache>()),
        });
        return host;
    }

    private static void ListenForMetrics(ListenOptions endpoint)
    {
        endpoint.Protocols = HttpProtocols.Http1;
        endpoint.UseHttps(new TlsHandshakeCallbackOptions
        {
            HandshakeTimeout = s_handshakeTimeout,
            OnConnection = _ => new(endpoint.ApplicationServices.GetRequiredService<MetricsEndpoint>().ForServer()),
        });
        endpoint.Use(next => connection =>
        {
            connection.Items[typeof(MetricsEndpoint)] = true;
            return next(connection);
        });
    }

    private static void ListenForPage(ListenOptions endpoint)
    {
        endpoint.Protocols = HttpProtocols.Http1;
        endpoint.Use(next => connection =>
        {
            connection.Items[typeof(OperatorPage)] = true;
            return next(connection);
        });
    }

    /// <summary>Adds what belongs to the process as a whole: clock, metrics, and the election that starts the controllers.</summary>
    private static void AddProcess(IServiceCollection services, OperatorOptions options)
    {
        services.AddSingleton(options);
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<OperatorMeter>();
        services.AddSingleton<OperatorMetrics>();
        services.AddSingleton<MetricsEndpoint>();
        services.AddSingleton<Controllers>();
        services.AddSingleton<LeaderState>();
        services.AddSingleton<Leadership>();
        services.AddVitalJob<Leadership>("leadership", leadership => leadership.RunAsync);
    }

    /// <summary>Alive: the process answers. Ready: it knows the cluster; whether it leads does not matter.</summary>
    private static Task ProbeAsync(HttpContext http, ClusterCache cache)
    {
        var (code, text) = http.Request.Path.Value switch
        {
            "/healthz" => (HttpStatusCode.OK, "ok\n"),
            "/readyz" when cache.HasSynced => (HttpStatusCode.OK, "ok\n"),
            "/readyz" => (HttpStatusCode.ServiceUnavailable, "the cluster's objects are not listed yet\n"),
            _ => (HttpStatusCode.NotFound, "/healthz and /readyz are served here\n"),
        };
        http.Response.StatusCode = (int)code;
        http.Response.ContentType = "text/plain";
        return http.Response.WriteAsync(text, http.RequestAborted);
    }
}
