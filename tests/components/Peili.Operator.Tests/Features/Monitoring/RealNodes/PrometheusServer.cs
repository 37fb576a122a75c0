using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.RealNodes;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.Operator.Tests.Features.Monitoring.RealNodes;

/// <summary>
/// A real Prometheus on the control plane's machine, with the rules of config/prometheus and the settings of its ServiceMonitors.
/// Debian's build has no discovery for Kubernetes, so <see cref="DiscoverAsync"/> reads the Endpoints in its place.
/// </summary>
internal sealed class PrometheusServer(RealCluster cluster) : IAsyncDisposable
{
    private const string Address = "127.0.0.1:9090";

    private static readonly string[] s_programs = ["peili-agent", "peili-operator"];

    private readonly string _directory = Directory.CreateDirectory(Path.Combine(cluster.Machines.Directory, "prometheus")).FullName;
    private readonly HttpClient _client = cluster.Kubernetes.ControlPlaneMachine.CreateHttpClient();
    private MachineProcess? _process;

    public static string? WhyNot => Tools.TryFind("prometheus") is null ? "prometheus is not installed" : null;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts it without any target.</summary>
    public async Task StartAsync()
    {
        var token = await WriteAsync("token", await cluster.DecodedAsync("secret", "peili-metrics", "token"));
        var authority = await WriteAsync("ca.crt", await cluster.DecodedAsync("secret", "peili-agent", @"ca\.crt"));
        var rules = await File.ReadAllTextAsync(Checkout.PathOf("config", "prometheus", "rules.yaml"), Cancellation);
        var jobs = s_programs.Select(program => $$"""
            - job_name: {{program}}-metrics
              scheme: https
              authorization: {credentials_file: {{token}} }
              tls_config: {server_name: {{program}}, ca_file: {{authority}} }
              file_sd_configs: [{files: [{{program}}.json]}]
            """);
        await WriteAsync("rules.yaml", YamlDocuments.Read(rules)[0]["spec"]!.ToJsonString());
        var configuration = await WriteAsync("prometheus.yaml", $$"""
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [rules.yaml]
            scrape_configs:
            {{string.Join('\n', jobs)}}
            """);
        _process = await cluster.Kubernetes.ControlPlaneMachine.StartProcessAsync(
            Tools.TryFind("prometheus")!,
            [$"--config.file={configuration}", $"--storage.tsdb.path={_directory}/data", $"--web.listen-address={Address}"],
            cancellationToken: Cancellation);
        await Eventually.NoLongerThrowsAsync<HttpRequestException>(
            () => _client.GetStringAsync(new Uri($"http://{Address}/-/ready"), Cancellation));
    }

    /// <summary>Makes the present endpoints of both Services its targets. Until then, a new pod is not scraped.</summary>
    public async Task DiscoverAsync()
    {
        foreach (var program in s_programs)
        {
            var json = await cluster.KubectlAsync("get", "endpoints", $"{program}-metrics", "-n=peili-system", "-o=json");
            var endpoints = JsonNode.Parse(json)!;
            var targets =
                from subset in endpoints["subsets"]?.AsArray() ?? []
                from address in subset["addresses"]?.AsArray() ?? []
                select new
                {
                    targets = new[] { $"{address["ip"]}:{subset["ports"]![0]!["port"]}" },
                    labels = new { pod = (string?)address["targetRef"]!["name"], node = (string?)address["nodeName"] },
                };
            File.Move(await WriteAsync("targets", JsonSerializer.Serialize(targets)), $"{_directory}/{program}.json", overwrite: true);
        }
    }

    /// <summary>Returns the present value of each series of a query, by its labels in JSON.</summary>
    public async Task<Dictionary<string, double>> QueryAsync(string query)
    {
        var series = await GetAsync("query", query, "");
        return series.ToDictionary(one => one!["metric"]!.ToJsonString(), one => ValueOf(one!["value"]!), StringComparer.Ordinal);
    }

    /// <summary>Returns all numbers that a graph of a query shows for the last minutes.</summary>
    public async Task<List<double>> QueryRangeAsync(string query, TimeSpan range)
    {
        var end = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var series = await GetAsync("query_range", query, $"&start={end - (long)range.TotalSeconds}&end={end}&step=2");
        return [.. series.SelectMany(one => one!["values"]!.AsArray()).Select(sample => ValueOf(sample!)).Where(double.IsFinite)];
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }
    }

    private static double ValueOf(JsonNode sample) =>
        double.TryParse((string?)sample[1], CultureInfo.InvariantCulture, out var value) ? value : double.NaN;

    private async Task<JsonArray> GetAsync(string route, string query, string parameters)
    {
        var uri = new Uri($"http://{Address}/api/v1/{route}?query={Uri.EscapeDataString(query)}{parameters}");
        using var response = await _client.GetAsync(uri, Cancellation);
        var text = await response.Content.ReadAsStringAsync(Cancellation);
        response.IsSuccessStatusCode.ShouldBeTrue($"{query}: {text}");
        return JsonNode.Parse(text)!["data"]!["result"]!.AsArray();
    }

    private async Task<string> WriteAsync(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        await File.WriteAllTextAsync(path, text, Cancellation);
        return path;
    }
}
