using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Monitoring.RealNodes;

/// <summary>Pulls on a real cluster, and the truth about them: the sizes of the images, and the registry's log.</summary>
internal sealed class AuditScene(RealCluster cluster, PrometheusServer prometheus)
{
    private static readonly Poll s_poll = new(TimeSpan.FromMinutes(3), TimeSpan.FromSeconds(1));

    private long _pulled;

    public RealCluster Cluster => cluster;

    public PrometheusServer Prometheus => prometheus;

    public Dashboards Dashboards { get; } = new(prometheus);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Waits for a figure that follows with a delay. The message has its last value.</summary>
    public static async Task ShouldBecomeAsync<T>(string what, Func<Task<T>> read, Func<T, bool> isRight)
    {
        T? last = default;
        await s_poll.UntilAsync(async () => isRight(last = await read()), () => $"{what}, but it is {last}", Cancellation);
    }

    /// <summary>Waits until a figure is within a tenth of the truth.</summary>
    public static Task ShouldApproachAsync(string what, double expected, Func<Task<double?>> read) =>
        ShouldBecomeAsync($"{what} is about {expected}", read, value => value is { } shown && Math.Abs(shown - expected) <= expected / 10);

    public Task PanelShouldShowAsync(string title, double? expected) =>
        ShouldBecomeAsync($"{title} shows {expected}", () => Dashboards.ReadAsync(title), value => value == expected);

    /// <summary>Waits until so many alerts with these labels are pending.</summary>
    public Task AlertsShouldBeAsync(string labels, int expected) => ShouldBecomeAsync(
        $"{expected} alerts have {labels}",
        async () => (await prometheus.QueryAsync($"ALERTS{{{labels}}}")).Count,
        count => count == expected);

    /// <summary>Publishes an image that shares no layer with another, or with the sandbox image. Only pods need a program.</summary>
    public Task<PushedImage> PublishAsync(int seed, bool isRunnable = false)
    {
        var recipe = ImageRecipe.OneLayer(seed, 12_000_000) with
        {
            Files = isRunnable ? [new ImageFile("app/busybox", KubernetesCluster.Busybox)] : [],
            Command = ["/app/busybox", "sleep", "infinity"],
        };
        return cluster.Machines.PublishAsync(recipe, $"team/app{seed}", "1", Cancellation);
    }

    public async Task PullAsync(int node, PushedImage image)
    {
        await cluster.PullAsync(node, image.ByTag);
        CountPulls(image, 1);
    }

    /// <summary>Records pulls that kubelets have made.</summary>
    public void CountPulls(PushedImage image, int nodes) => _pulled += nodes * image.Image.Blobs.Sum(blob => blob.Size);

    /// <summary>Returns the bytes that the registry has sent, and those that nodes have got besides.</summary>
    public async Task<(long Upstream, long Saved)> ReadTruthAsync()
    {
        var requests = await cluster.Machines.Upstream.ReadRequestsAsync(Cancellation);
        var upstream = requests.Where(request => request is { Method: "GET", Status: < 300 }).Sum(request => request.BodyBytes);
        return (upstream, _pulled - upstream);
    }

    /// <summary>Returns the names of Peili's pods that a selector matches.</summary>
    public async Task<string[]> ListPodsAsync(string selector)
    {
        var names = await cluster.KubectlAsync("get", "pods", "-n=peili-system", $"-l={selector}", "-o=name");
        return names.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public Task PatchAsync(string spec) =>
        cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", $$"""{"spec": {{spec}} }""");

    /// <summary>Waits until <c>kubectl peili status</c> has an exit status and a text.</summary>
    public Task StatusShouldSayAsync(int exitCode, string text) => ShouldBecomeAsync(
        $"the status is {exitCode}, with \"{text}\"",
        () => cluster.PluginAsync("status"),
        result => result.ExitCode == exitCode && result.Output.Contains(text, StringComparison.Ordinal));

    public async Task<JsonNode> ReadStatusAsync() => JsonNode.Parse((await cluster.PluginAsync("status", "--output=json")).Output)!;
}
