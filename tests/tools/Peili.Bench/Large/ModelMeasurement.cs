using System.Diagnostics;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Large;

/// <summary>
/// One image of a sixth of the disk, on nodes that discard layers, with default settings. The benchmark does what the operator does for an
/// ImageSet: one node pulls, and two stage. A fourth node then pulls while the registry is down.
/// </summary>
internal sealed class ModelMeasurement(Cluster cluster, CertificateAuthority authority, CancellationToken cancellationToken)
{
    private const int SetNodes = 3;
    private const int DiskFactor = 6;

    private static readonly TimeSpan s_patience = TimeSpan.FromHours(6);

    public static async Task<IReadOnlyList<Figure>> RunAsync(
        ContainerdRelease release, long size, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting {SetNodes + 1} discarding nodes; a model of {size / 1_000_000} MB, disks of {DiskFactor} times that");
        var node = new NodeOptions { Containerd = release, Settings = new ContainerdSettings { DiscardUnpackedLayers = true } };
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = SetNodes + 1, Node = node }, cancellationToken);
        using var authority = new CertificateAuthority();
        return await new ModelMeasurement(cluster, authority, cancellationToken).MeasureAsync(size);
    }

    private async Task<IReadOnlyList<Figure>> MeasureAsync(long size)
    {
        await StartAgentsAsync(DiskFactor * size);
        var recipe = new ImageRecipe { Seed = 9900, Layers = [new LayerRecipe(size)] };
        var model = await cluster.PublishAsync(recipe, "large/model", "v1", cancellationToken);
        var members = cluster.Nodes.Take(SetNodes).ToList();
        var calls = new OperatorCalls(authority, cancellationToken);
        await Task.WhenAll(members.Select(node => calls.WatchAsync(node, model)));
        await cluster.Upstream.ForgetRequestsAsync(cancellationToken);

        var first = await PullAsync(members[0], model);
        await cluster.WaitAnnouncedAsync(members[0], model.Image, cancellationToken);
        var start = Stopwatch.GetTimestamp();
        await Task.WhenAll(members.Skip(1).Select(node => calls.StageAsync(node, model)));
        var staging = Stopwatch.GetElapsedTime(start).TotalSeconds;
        var staged = await Task.WhenAll(members.Skip(1).Select(node => PullAsync(node, model)));

        var requests = await cluster.Upstream.ReadRequestsAsync(cancellationToken);
        var downloads = requests.Where(request => request.Method == "GET").Sum(request => request.BodyBytes) / (double)size;
        cluster.Upstream.Refuse(500, isRefusing: true);
        var fourth = await PullAsync(cluster.Nodes[SetNodes], model);
        var holders = (await Task.WhenAll(members.Select(node => HasLayerAsync(node, model)))).Count(has => has);
        return
        [
            new("large.model.first_s", "the first node's pull", first, "s"),
            new("large.model.staging_s", "staging on two more", staging, "s"),
            new("large.model.staged_s", "their pulls", staged.Max(), "s"),
            new("large.model.upstream_ratio", "bytes that upstream sent / the model", downloads, "x", Target.AtMost(1.05)),
            new("large.model.outage_s", "a fourth node's pull in an outage", fourth, "s"),
            new("large.model.holders", "nodes of the set that keep it", holders, "nodes", Target.AtLeast(SetNodes)),
        ];
    }

    /// <summary>Gives each containerd a disk of its own, in a sparse file, and starts the agents.</summary>
    private async Task StartAgentsAsync(long diskSize)
    {
        const string Script = "truncate -s $1 $0.disk && mkfs.ext4 -q $0.disk && mount -o loop $0.disk $0";
        var options = new AgentOptions { Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority) };
        foreach (var node in cluster.Nodes)
        {
            await node.Containerd.StopAsync(Signal.Kill, cancellationToken);
            string[] arguments = ["-c", Script, Path.GetDirectoryName(node.Containerd.Content.Root)!, $"{diskSize}"];
            (await node.Machine.RunAsync("sh", arguments, cancellationToken)).OutputOrThrow(Script);
            await node.Containerd.StartAsync(cancellationToken);
            await node.Agent.StartAsync(options, cancellationToken);
        }

        await cluster.WaitJoinedAsync(cancellationToken);
    }

    /// <summary>The disk is mounted only in the node's namespace.</summary>
    private async Task<bool> HasLayerAsync(ClusterNode node, PushedImage model)
    {
        var path = node.Containerd.Content.PathOf(model.Image.Layers[0]);
        return (await node.Machine.RunAsync("test", ["-e", path], cancellationToken)).ExitCode == 0;
    }

    /// <summary>Returns the seconds of the pull.</summary>
    private async Task<double> PullAsync(ClusterNode node, PushedImage model)
    {
        var start = Stopwatch.GetTimestamp();
        var pull = await node.Containerd.PullAsync(model.ByTag, s_patience, cancellationToken);
        return pull.Error is null
            ? Stopwatch.GetElapsedTime(start).TotalSeconds
            : throw new InvalidOperationException($"{node.Name} could not pull {model.ByTag}: {pull.Error}\n{cluster.ReadLogs()}");
    }
}
