using System.Diagnostics;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.Reporting;
using Spectre.Console;

namespace Peili.Bench.Herd;

/// <summary>
/// Measures the herd's pulls when something breaks in the middle. They may take 1.5 times one node's pull, plus five seconds. A node
/// whose agent dies cannot share, so upstream has to send the rest twice: if that takes longer, it replaces the 1.5 times.
/// </summary>
/// <param name="herd">The nodes.</param>
/// <param name="alone">Seconds of one node's pull without agents.</param>
/// <param name="screen">Told of each.</param>
internal sealed class HerdFaults(HerdCluster herd, double alone, Screen screen)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Each fault that was measured, and its result for the manual.</summary>
    public List<(string Fault, string Result)> Results { get; } = [];

    public async Task<IReadOnlyList<Figure>> RunAsync(string key, CancellationToken cancellationToken) =>
    [
        .. await MeasureAsync($"{key}.origin_killed", "the node that downloads dies", KillOriginAsync, cancellationToken),
        .. await MeasureAsync($"{key}.origin_agent_killed", "that node's agent dies", KillOriginAgentAsync, cancellationToken),
        .. await MeasureAsync($"{key}.parent_killed", "an agent within the chain dies", KillParentAsync, cancellationToken),
        .. await MeasureAsync($"{key}.tracker_killed", "the agent that plans the chain dies", KillTrackerAsync, cancellationToken),
        .. await MeasureAsync($"{key}.refused", "the registry begins to answer 429", RefuseAsync, cancellationToken),
    ];

    /// <summary>Returns the pull of one node without an agent under the same fault.</summary>
    private async Task<PullResult> PullControlAsync(
        Func<PushedImage, CancellationToken, Task<Fault>> breakAsync, CancellationToken cancellationToken)
    {
        var image = await herd.PublishAsync(withAgents: false, cancellationToken);
        var pull = herd.Nodes[0].Containerd.PullAsync(image.ByTag, Patience, cancellationToken);
        await WaitHalfAsync(image, [herd.Nodes[0]], cancellationToken);
        var fault = await breakAsync(image, cancellationToken);
        var result = await pull;
        await fault.MendAsync(cancellationToken);
        await herd.RemoveAsync(image, cancellationToken);
        screen.Line($"  one node without an agent: after {result.Elapsed.TotalSeconds:0.0} s {(result.Error ?? "done").EscapeMarkup()}");
        return result;
    }

    private async Task<Figure[]> MeasureAsync(
        string key, string what, Func<PushedImage, CancellationToken, Task<Fault>> breakAsync, CancellationToken cancellationToken)
    {
        var image = await herd.PublishAsync(withAgents: true, cancellationToken);
        await herd.Upstream.ForgetRequestsAsync(cancellationToken);
        var sent = herd.Upstream.Machine.ReadLinkCounters().Sent;
        var pulls = herd.Nodes.Select(node => node.Containerd.PullAsync(image.ByTag, Patience, cancellationToken)).ToArray();
        await WaitHalfAsync(image, herd.Nodes, cancellationToken);
        var rest = 1 - ((herd.Upstream.Machine.ReadLinkCounters().Sent - sent) / (double)image.Image.Blobs.Sum(blob => blob.Size));
        var fault = await breakAsync(image, cancellationToken);
        var results = await Task.WhenAll(pulls);
        await fault.MendAsync(cancellationToken);
        var failed = results.Where((pull, at) => !pull.Succeeded && herd.Nodes[at] != fault.Victim).ToList();
        if (failed.Count > 0)
        {
            screen.Line($"{what}: {failed.Count} pulls failed, the first with: {failed[0].Error.EscapeMarkup()}");
        }

        var longest = results.Where((_, at) => herd.Nodes[at] != fault.Victim).Max(pull => pull.Elapsed.TotalSeconds);
        var downloads = await herd.ReadUpstreamRatioAsync(image, cancellationToken);
        Results.Add((what, failed.Count > 0 ? $"{failed.Count} pulls failed" : PageTable.Rollout(longest, downloads)));
        screen.Line($"{what}: the last pull took {longest:0.0} s, one alone {alone:0.0} s, upstream sent {downloads:0.00} x");
        screen.Line($"  {rest:0 %} of the image were still to come");
        await ShowDownloadsAsync(cancellationToken);
        await herd.RemoveAsync(image, cancellationToken);

        // In pieces, each piece is a new request to the registry. No mirror can supply what no node has received.
        if (failed.Count > 0 && fault.IsUpstream && await PullControlAsync(breakAsync, cancellationToken) is { Succeeded: false } control)
        {
            var late = longest - control.Elapsed.TotalSeconds;
            return
            [
                new($"{key}.failed_pulls", $"{what}: pulls that failed, as without an agent", failed.Count, ""),
                new($"{key}.late_s", $"{what}: the last failure's time beyond that without an agent", late, "s", Target.AtMost(5)),
            ];
        }

        var allowed = alone * (fault is { Victim: null, IsUpstream: false } ? Math.Max(1.5, 1 + rest) : 1.5);
        return
        [
            new($"{key}.failed_pulls", $"{what}: pulls that failed", failed.Count, "", Target.AtMost(0)),
            new($"{key}.late_s", $"{what}: time beyond {allowed / alone:0.0} x one pull alone", longest - allowed, "s", Target.AtMost(5)),
        ];
    }

    /// <summary>Shows who downloaded from upstream, and why. A restarted agent has no record.</summary>
    private async Task ShowDownloadsAsync(CancellationToken cancellationToken)
    {
        foreach (var node in herd.Nodes)
        {
            foreach (var pull in (await node.Agent.ReadAsync("/status", cancellationToken)).GetProperty("pulls").EnumerateArray().Take(1))
            {
                if (pull.GetProperty("upstreamBytes").GetInt64() / 1_000_000 is > 0 and var megabytes)
                {
                    var reasons = pull.GetProperty("upstreamReasons").EnumerateObject().Select(reason => $"{reason.Name}: {reason.Value}");
                    screen.Line($"  {node.Name} downloaded {megabytes} MB ({string.Join(", ", reasons)})");
                }
            }
        }
    }

    private async Task<Fault> KillOriginAsync(PushedImage image, CancellationToken cancellationToken)
    {
        var origin = await FindAsync(relay => relay.Origins > 0, cancellationToken);
        await origin.Agent.KillAsync();
        await origin.Containerd.StopAsync(Signal.Kill, cancellationToken);
        return new Fault(origin, async token =>
        {
            await origin.Containerd.StartAsync(token);
            await origin.Agent.StartAsync(cancellationToken: token);
            await herd.WaitJoinedAsync(token);
        });
    }

    private async Task<Fault> KillOriginAgentAsync(PushedImage image, CancellationToken cancellationToken) =>
        await KillAgentAsync(await FindAsync(relay => relay.Origins > 0, cancellationToken));

    private async Task<Fault> KillParentAsync(PushedImage image, CancellationToken cancellationToken) =>
        await KillAgentAsync(await FindAsync(relay => relay is { Origins: 0, Children: > 0 }, cancellationToken));

    private async Task<Fault> KillTrackerAsync(PushedImage image, CancellationToken cancellationToken)
    {
        var located = await herd.Nodes[0].Agent.ReadAsync($"/locate?ref={image.Image.Layers[0].Digest}", cancellationToken);
        var tracker = located.GetProperty("trackers")[0].GetString();
        return await KillAgentAsync(herd.Nodes.Single(node => node.Name == tracker));
    }

    private async Task<Fault> KillAgentAsync(ClusterNode node)
    {
        await node.Agent.KillAsync();
        return new Fault(null, async token =>
        {
            await node.Agent.StartAsync(cancellationToken: token);
            await herd.WaitJoinedAsync(token);
        });
    }

    private Task<Fault> RefuseAsync(PushedImage image, CancellationToken cancellationToken)
    {
        herd.Upstream.Refuse(true);
        return Task.FromResult(new Fault(null, _ =>
        {
            herd.Upstream.Refuse(false);
            return Task.CompletedTask;
        }, IsUpstream: true));
    }

    private async Task<ClusterNode> FindAsync(Predicate<(int Origins, int Children)> predicate, CancellationToken cancellationToken)
    {
        for (var start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < Patience; await Task.Delay(LookEvery, cancellationToken))
        {
            foreach (var node in herd.Nodes)
            {
                var relay = (await node.Agent.ReadAsync("/status", cancellationToken)).GetProperty("relay");
                if (predicate((relay.GetProperty("origins").GetInt32(), relay.GetProperty("children").GetInt32())))
                {
                    return node;
                }
            }
        }

        throw new TimeoutException("no agent has the part in the cold start that is looked for");
    }

    /// <summary>Until every node takes part, half of a layer has come, and bytes of each layer: what nobody has begun cannot be had without upstream.</summary>
    private async Task WaitHalfAsync(PushedImage image, IReadOnlyList<ClusterNode> nodes, CancellationToken cancellationToken)
    {
        bool IsHalf(ClusterNode node) => node.Containerd.Content.ReadIngests().Any(ingest => ingest.Written > HerdCluster.LayerSize / 2);
        bool HasBegun(ClusterNode node) => node.Containerd.Content.ReadIngests().Count > 0 || image.Image.Layers.Any(node.Containerd.Content.Has);
        bool IsComing(BlobDescriptor layer) => nodes.Any(node => node.Containerd.Content.Has(layer)
            || node.Containerd.Content.ReadIngests().Any(ingest => ingest.Written > 0 && ingest.Reference.Contains(layer.Hex, StringComparison.Ordinal)));
        await new Poll(Patience, LookEvery).UntilAsync(
            () => nodes.Any(IsHalf) && nodes.All(HasBegun) && image.Image.Layers.All(IsComing), () => "no layer came", cancellationToken);
    }

    /// <summary>What was broken.</summary>
    /// <param name="Victim">The node whose own pull cannot succeed.</param>
    /// <param name="MendAsync">Puts it right.</param>
    /// <param name="IsUpstream">True if the registry is at fault, so that a node without an agent is affected too.</param>
    private sealed record Fault(ClusterNode? Victim, Func<CancellationToken, Task> MendAsync, bool IsUpstream = false);
}
