using System.Globalization;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>
/// Compares what <c>locate</c> says of a copy with the pulls of each containerd in an outage, for drawn indexes. PEILI_INDEX_ROUNDS sets
/// their number, and PEILI_FUZZ_SEED the seed.
/// </summary>
public sealed class DrawnIndexTests(OutageCluster nodes) : OutageTest(nodes)
{
    private static readonly EntryKind[][] s_known =
    [
        [EntryKind.Gzip, EntryKind.OtherArchitecture],
        [EntryKind.Gzip, EntryKind.Zstd],
        [EntryKind.Erofs, EntryKind.Gzip],
        [EntryKind.NoPlatform, EntryKind.Gzip],
    ];

    private enum Promise
    {
        None,
        OlderContainerd,
        EveryContainerd,
    }

    [Fact]
    public async Task Copy_that_locate_confirms_can_be_pulled_in_an_outage()
    {
        await Nodes.PrepareAsync();
        var random = new Random(Read("PEILI_FUZZ_SEED") ?? 1);
        var drawn = Enumerable.Range(0, Read("PEILI_INDEX_ROUNDS") ?? 8).Select(_ => Draw(random));
        var newest = await Nodes.AddHolderAsync(ContainerdRelease.V2_1);
        var promises = new List<Promise>();
        try
        {
            foreach (var kinds in s_known.Concat(drawn))
            {
                promises.AddRange(await Task.WhenAll(CompareAsync(kinds, Nodes.Holders[0]), CompareAsync(kinds, newest)));
            }
        }
        finally
        {
            await newest.Agent.StopAsync(Cancelled);
        }

        // An agent that promises nothing must not pass.
        promises[..2].ShouldAllBe(promise => promise == Promise.EveryContainerd);
        promises[2].ShouldBe(Promise.OlderContainerd, "gzip beside zstd, pulled by containerd 1.7");
        promises[5].ShouldBe(Promise.EveryContainerd, "EROFS first, pulled by containerd 2.1");
    }

    private static int? Read(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static EntryKind[] Draw(Random random)
    {
        EntryKind[] kinds = [EntryKind.Gzip, .. random.GetItems(Enum.GetValues<EntryKind>(), random.Next(1, 4))];
        random.Shuffle(kinds);
        return kinds;
    }

    private static async Task<Promise> LocateAsync(PushedImage image, ClusterNode holder, ClusterNode asker)
    {
        var report = await asker.Agent.ReadAsync($"/locate?ref={image.ByTag}", Cancelled);
        var row = report.GetProperty("holders").EnumerateArray().Single(row => row.GetProperty("node").GetString() == holder.Name);
        if (!row.GetProperty("holds").GetBoolean())
        {
            return Promise.None;
        }

        return row.GetProperty("lacksOtherEntry").GetBoolean() ? Promise.OlderContainerd : Promise.EveryContainerd;
    }

    private async Task<Promise> CompareAsync(EntryKind[] kinds, ClusterNode holder)
    {
        var seed = MirroredCluster.NextSeed();
        var built = await IndexBuilder.BuildAsync(kinds, seed, Path.Combine(Nodes.Cluster.Directory, $"index-{seed}"), Cancelled);
        var registry = Nodes.Internet.Add(new Behavior());
        var image = registry.Push("team/app", built);
        if (!(await PullAsync(holder, image.ByTag)).Succeeded)
        {
            // containerd before 2.1 takes an EROFS entry that comes first, and cannot unpack it.
            kinds.ShouldContain(EntryKind.Erofs);
            return Promise.None;
        }

        var controls = await Task.WhenAll(OutageCluster.Releases.Select(release => PullAsync(Nodes.Control(release), image.ByTag)));
        var asker = Nodes.WithAgent(ContainerdRelease.V2_1);
        var held = built.AllBlobs().Where(holder.Containerd.Content.Has).Select(blob => blob.Digest);
        await OutageCluster.WaitAnnouncedAsync(holder, [.. held, image.ByTag], asker);
        var promise = await LocateAsync(image, holder, asker);
        var coverage = (await asker.Agent.ReadAsync($"/copies?ref={image.ByTag}", Cancelled)).GetProperty("images")[0];
        coverage.GetProperty("lacksOtherEntry").GetBoolean().ShouldBe(promise == Promise.OlderContainerd, coverage.ToString());

        registry.Fault = new Fault(Step.Registry, Failure.Status503);
        foreach (var release in OutageCluster.Releases.Where((_, position) => controls[position].Succeeded))
        {
            if (promise == Promise.EveryContainerd || (promise == Promise.OlderContainerd && release < ContainerdRelease.V2_1))
            {
                var pull = await PullAsync(Nodes.WithAgent(release), image.ByTag);
                pull.Error.ShouldBeNull($"{release} pulls [{string.Join(", ", kinds)}] from {holder.Name}, which is for {promise}");
            }
        }

        registry.Fault = null;
        return promise;
    }
}
