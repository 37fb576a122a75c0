using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Features.Coverage;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Features.Coverage;

/// <summary>The prediction for one image, in clusters that are too large or too faulty for real agents.</summary>
public sealed class PullRehearsalTests
{
    private readonly TestImage _image = TestImage.Create("registry.test/team/app:1", layers: 3, layerSize: 10);

    [Theory]
    [InlineData(12)]
    [InlineData(5000)]
    public async Task A_pull_succeeds_exactly_if_the_remaining_nodes_have_the_tag_and_every_blob(int size)
    {
        var outcomes = new HashSet<(bool Starts, bool IsSingle, bool HasCopies)>();
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var cluster = new FakeCluster(_image, size);
            foreach (var node in cluster.Nodes.Take(random.Next(8)))
            {
                var (isTagged, share) = (random.Next(3) > 0, random.Next(2) == 0 ? 0.6 : 0.9);
                cluster.Blobs[node] =
                    [.. _image.Blobs.Keys.Where(blob => random.NextDouble() < share || (isTagged && blob == _image.Target))];
                cluster.Tagged.UnionWith(isTagged ? [node] : []);
                cluster.Unreported.UnionWith(random.Next(3) == 0 ? [node] : []);
            }

            var (withoutNode, withoutZone) = ($"n{random.Next(8)}", $"z{random.Next(6)}");
            var result = await cluster.RehearseAsync([withoutNode], [withoutZone]);

            var remaining = cluster.Blobs.Where(entry => entry.Key.Node != withoutNode && entry.Key.Zone != withoutZone).ToDictionary();
            var fewest = _image.Blobs.Keys.Select(blob => remaining.Values.Count(blobs => blobs.Contains(blob)))
                .Append(remaining.Keys.Count(cluster.Tagged.Contains)).Min();
            var complete = remaining.Where(entry => cluster.Tagged.Contains(entry.Key) && entry.Value.Count == _image.Blobs.Count)
                .Select(entry => entry.Key.Node).Order(StringComparer.Ordinal).ToArray();
            result.Obstacle.ShouldNotBe(PullObstacle.Unsure, $"seed {seed}");
            (result.Obstacle == PullObstacle.None, result.OnlyOn is not null).ShouldBe((fewest > 0, fewest == 1), $"seed {seed}");
            result.Copies.Select(copy => copy.Node).ShouldBeSubsetOf(complete, $"seed {seed}");
            (result.IsSample || result.Copies.Count == complete.Length).ShouldBeTrue($"seed {seed}");
            outcomes.Add((fewest > 0, fewest == 1, complete.Length > 0));
        }

        outcomes.Count.ShouldBe(5, "the seeds reach every possible outcome");
    }

    [Fact]
    public async Task An_image_on_thousands_of_nodes_is_sampled()
    {
        var cluster = new FakeCluster(_image, 5000);
        cluster.Nodes.ToList().ForEach(cluster.AddCopy);

        var result = await cluster.RehearseAsync([], []);

        (result.Obstacle, result.IsSample, result.OnlyOn).ShouldBe((PullObstacle.None, true, null));
        result.Copies.Select(copy => copy.Zone).Distinct().Count().ShouldBe(3);
        cluster.Asked.Count.ShouldBeLessThanOrEqualTo(6);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Among_140_nodes_the_copies_of_all_zones_are_counted(bool hasSilentTrackers)
    {
        var cluster = new FakeCluster(_image, 140) { HasSilentTrackers = hasSilentTrackers };
        cluster.Nodes.ToList().ForEach(cluster.AddCopy);

        var result = await cluster.RehearseAsync([], []);

        result.IsSample.ShouldBe(hasSilentTrackers);
        (result.Copies.Count == 140).ShouldBe(!hasSilentTrackers);
        result.Copies.Select(copy => copy.Zone).Distinct().Count().ShouldBe(3);
    }

    [Fact]
    public async Task One_copy_in_a_sample_is_no_verdict()
    {
        var cluster = new FakeCluster(_image, 5000);
        cluster.Nodes.Take(600).ToList().ForEach(cluster.AddCopy);

        var result = await cluster.RehearseAsync([.. cluster.Nodes.Take(300).Skip(1).Select(node => node.Node)], []);

        (result.Obstacle, result.OnlyOn).ShouldBe((PullObstacle.Unsure, null));
    }

    [Theory]
    [InlineData(60, true, nameof(PullObstacle.None))]
    [InlineData(5000, false, nameof(PullObstacle.None))]
    [InlineData(5000, true, nameof(PullObstacle.Unsure))]
    public async Task A_copy_behind_many_excluded_ones_is_never_reported_as_absent(int size, bool hasSilentTrackers, string expected)
    {
        var cluster = new FakeCluster(_image, size) { HasSilentTrackers = hasSilentTrackers };
        cluster.Nodes.Where(node => node.Zone == "z0").Take(20).Append(cluster.Nodes[1]).ToList().ForEach(cluster.AddCopy);

        (await cluster.RehearseAsync([], ["z0"])).Obstacle.ToString().ShouldBe(expected);
    }

    [Fact]
    public async Task A_silent_holder_is_neither_a_copy_nor_proof_of_absence()
    {
        var cluster = new FakeCluster(_image, 5);
        cluster.AddCopy(cluster.Nodes[0]);
        cluster.AddCopy(cluster.Nodes[1]);
        cluster.Silent.Add(cluster.Nodes[0]);

        var both = await cluster.RehearseAsync([], []);
        var silent = await cluster.RehearseAsync(["n1"], []);

        (both.Obstacle, both.OnlyOn).ShouldBe((PullObstacle.None, "n1"));
        (silent.Obstacle, silent.Silent.Single()).ShouldBe((PullObstacle.Unsure, "n0"));
    }

    [Fact]
    public void Requests_name_every_image_once_and_fit_a_request_line()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var longest = random.Next(1, CopiesQuery.MaxImageLength + 1);
            string[] images =
                [.. Enumerable.Range(0, random.Next(300)).Select(_ => random.GetString("a/:@&=+ %#", random.Next(1, longest + 1)))];
            string[] without = [.. Enumerable.Repeat(new string('n', 85), random.Next(50))];

            var requests = new CopiesQuery("arm64", images, without, ["a&b"]).ToRequests().ToList();

            requests.ShouldAllBe(request => request.Length <= 8000);
            var parsed = requests.Select(request => CopiesEndpoint.Parse(new Microsoft.AspNetCore.Http.QueryCollection(
                Microsoft.AspNetCore.WebUtilities.QueryHelpers.ParseQuery(request[CopiesQuery.Path.Length..]))).ShouldNotBeNull()).ToList();
            parsed.SelectMany(query => query.Images).ShouldBe(images, $"seed {seed}");
            parsed.ShouldAllBe(query => query.WithoutNodes.Count == without.Length && query.Excludes("other", "a&b"));
        }
    }
}
