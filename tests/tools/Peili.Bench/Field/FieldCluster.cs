using System.Diagnostics;
using System.Globalization;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Security;
using UpstreamRegistry = Peili.LocalCluster.Upstream.UpstreamRegistry;

namespace Peili.Bench.Field;

/// <summary>Six nodes with agents under mutual TLS, and six without agents as the control. The agents live through all rows.</summary>
internal sealed class FieldCluster(Cluster cluster, WideAreaNetwork links, CertificateAuthority authority)
{
    public const int NodesPerGroup = 6;

    private const int OutageStatus = 500;
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The time between a holder's pull and the pulls of the others.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(3);

    /// <summary>Trackers that start or move together are sure after this time.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(12);

    private readonly ClusterNode[] _withAgents = [.. cluster.Nodes.Take(NodesPerGroup)];
    private readonly ClusterNode[] _controls = [.. cluster.Nodes.Skip(NodesPerGroup)];

    /// <summary>The registry's IP address and port. Agents leave a host name without TLS to containerd's slower probes.</summary>
    private readonly string _registry = $"{cluster.Upstream.Machine.Address}:{UpstreamRegistry.Host.Split(':')[1]}";

    private WideAreaLink? _betweenZones;
    private int _images;

    public int AgentsEnded => _withAgents.Count(node => !node.Agent.IsRunning);

    /// <summary>Configures plain HTTP for the registry on every node. containerd 1.x ignores a file without a host table.</summary>
    public async Task WriteHostsAsync(CancellationToken cancellationToken)
    {
        var hosts = $"server = \"http://{_registry}\"\n\n[host]\n";
        foreach (var node in cluster.Nodes)
        {
            var directory = Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, _registry));
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "hosts.toml"), hosts, cancellationToken);
        }
    }

    public Task StartAgentsAsync(CancellationToken cancellationToken)
    {
        var options = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            Seeds = [.. _withAgents.Select(node => node.Agent.AdvertisedEndpoint.ToString())],
        };
        return Task.WhenAll(_withAgents.Select(node => node.Agent.StartAsync(options, cancellationToken)));
    }

    /// <summary>Replaces the links, and sets each agent's zone as the operator does.</summary>
    public async Task MoveToAsync(FieldNetwork network, CancellationToken cancellationToken)
    {
        int ZoneOf(int node) => node % NodesPerGroup * network.Zones / NodesPerGroup;
        var uplink = network.Uplink();
        var betweenZones = _betweenZones = network.BetweenZones?.Invoke();
        await links.ConnectAsync(
            (one, other) => other == cluster.Nodes.Count ? uplink : ZoneOf(one) == ZoneOf(other) ? null : betweenZones, cancellationToken);

        var (certificate, key) = authority.Issue(PeerIdentity.Operator);
        var credentials = PeerCredentials.Parse(authority.Pem, certificate, key);
        using var client = new AgentClient(() => credentials, TimeProvider.System, TimeSpan.FromSeconds(30));
        foreach (var (index, node) in _withAgents.Index().Where(node => node.Item.Agent.IsRunning))
        {
            await using var forward = new PortForward(node.Machine, node.Agent.AdvertisedEndpoint);
            var zone = string.Create(CultureInfo.InvariantCulture, $"zone{ZoneOf(index)}");
            var agent = new AgentEndpoint(node.Name, forward.EndPoint);
            await client.SetNodeAsync(agent, new SetNodeRequest { Zone = zone }, cancellationToken);
        }

        await Task.Delay(s_settling, cancellationToken);
        await cluster.WaitJoinedAsync(cancellationToken);
    }

    /// <summary>Measures a row once, with new images: first on the controls, then on the nodes with agents.</summary>
    public async Task<(FieldPulls With, FieldPulls Without)> RunAsync(FieldRow row, CancellationToken cancellationToken)
    {
        var images = new List<PushedImage>();
        var layer = new LayerRecipe(row.Network.ImageBytes / row.Images / row.Layers);
        while (images.Count < row.Images)
        {
            var recipe = new ImageRecipe { Seed = ++_images, Layers = [.. Enumerable.Repeat(layer, row.Layers)] };
            var repository = string.Create(CultureInfo.InvariantCulture, $"field/image{_images}");
            var image = await cluster.PublishAsync(recipe, repository, "v1", cancellationToken);
            images.Add(image with { Registry = _registry });
        }

        var holders = row.Situation == FieldSituation.Cold ? 0 : 1;
        var seeding = await PullAsync(_withAgents[..holders], images, cancellationToken);
        await Task.Delay(holders * s_headStart, cancellationToken);
        cluster.Upstream.Refuse(OutageStatus, row.Situation == FieldSituation.Outage);
        var without = await PullAsync(_controls[holders..], images, cancellationToken);
        var with = await PullAsync(_withAgents[holders..], images, cancellationToken);
        cluster.Upstream.Refuse(OutageStatus, isRefusing: false);
        foreach (var image in images)
        {
            await Task.WhenAll(cluster.Nodes.Select(node => node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken)));
        }

        return (with with { Count = with.Count + seeding.Errors.Count, Errors = [.. seeding.Errors, .. with.Errors] }, without);
    }

    /// <summary>Returns a line for each agent with its records of the last row, which explain a missed target.</summary>
    public async Task<List<string>> DescribePullsAsync(FieldRow row, CancellationToken cancellationToken)
    {
        List<string> lines = [];
        foreach (var node in _withAgents.Where(node => node.Agent.IsRunning))
        {
            var pulls = (await node.Agent.ReadAsync("/status", cancellationToken)).GetProperty("pulls").EnumerateArray().Take(row.Images);
            double Max(string name) => pulls.Select(pull => pull.GetProperty(name).GetDouble()).DefaultIfEmpty().Max();
            var reasons = pulls.SelectMany(pull => pull.GetProperty("upstreamReasons").EnumerateObject())
                .GroupBy(reason => reason.Name, reason => reason.Value.GetInt32()).Select(reason => $"{reason.Key}: {reason.Sum()}");
            lines.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"  {node.Name}: {Max("seconds"):0.0} s, waited {Max("waitedSeconds"):0.0} s, lost {Max("lostSeconds"):0.0} s; "
                + $"blobs from upstream: {string.Join(", ", reasons)}"));
        }

        return lines;
    }

    private async Task<FieldPulls> PullAsync(ClusterNode[] nodes, List<PushedImage> images, CancellationToken cancellationToken)
    {
        await cluster.Upstream.ForgetRequestsAsync(cancellationToken);
        var (crossed, start) = (_betweenZones?.Bytes ?? 0, Stopwatch.GetTimestamp());
        PullResult[] pulls = await Task.WhenAll(
            nodes.SelectMany(node => images.Select(image => node.Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken))));
        var duration = Stopwatch.GetElapsedTime(start);
        var requests = await cluster.Upstream.ReadRequestsAsync(cancellationToken);
        double size = images.SelectMany(image => image.Image.Blobs).Sum(blob => blob.Size);
        return new FieldPulls(
            pulls.Length,
            [.. pulls.Select(pull => pull.Error).OfType<string>()],
            duration,
            requests.Where(request => request.Status < 300).Sum(request => request.BodyBytes) / size,
            ((_betweenZones?.Bytes ?? 0) - crossed) / size);
    }
}
