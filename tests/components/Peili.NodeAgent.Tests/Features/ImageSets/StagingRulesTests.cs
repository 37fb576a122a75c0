using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Features.ImageSets.Staging;

namespace Peili.NodeAgent.Tests.Features.ImageSets;

public sealed class StagingRulesTests
{
    private static readonly string s_digest = $"{default(Digest)}";

    [Fact]
    public void Image_keeps_its_state_in_a_new_list_under_every_spelling()
    {
        var first = StagingList.Empty.Replace(new StageRequest { Version = 1, Images = { $"redis@{s_digest}" } });
        first.Images[0].Result = StagingResult.Staged;

        string[] references = [$"new@{s_digest}", $"docker.io/library/redis:7@{s_digest}", $"redis@{s_digest}\r\n"];
        var second = first.Replace(new StageRequest { Version = 2, Images = { references } });

        second.Images.Count.ShouldBe(2);
        second.Report().States.Select(state => (StagingState)state)
            .ShouldBe([StagingState.Staging, StagingState.Staged, StagingState.Staged]);
    }

    [Fact]
    public void Arbitrary_references_fail_one_by_one()
    {
        var random = new Random(1);
        string[] parts = ["", "@", ":", "/", " ", "sha256:", "a", "A", "\uFEFF", "registry.test", s_digest, $"@{s_digest}"];
        var references = Enumerable.Range(0, AgentMethods.MaxStagedImages)
            .Select(_ => string.Concat(random.GetItems(parts, random.Next(5))));

        var status = StagingList.Empty.Replace(new StageRequest { Images = { references } }).Report();

        status.States.Distinct().Order().ShouldBe([(byte)StagingState.Staging, (byte)StagingState.Failed]);
        (status.States.Length, status.Failures.Count).ShouldBe((AgentMethods.MaxStagedImages, 8));
    }

    [Fact]
    public void Longer_list_is_rejected() => Should.Throw<ArgumentException>(() =>
        StagingList.Empty.Replace(new StageRequest { Images = { Enumerable.Repeat("a", AgentMethods.MaxStagedImages + 1) } }));

    [Fact]
    public void Only_later_images_make_room_and_only_if_that_suffices()
    {
        var list = StagingList.Empty.Replace(new StageRequest { Images = { "abcd".Select(name => $"{name}@{s_digest}") } });
        foreach (var image in list.Images)
        {
            image.Lease = Lease.NewStagingId();
            image.AddProgress(10);
        }

        list.SelectVictim(list.Images[1], missingBytes: 20).ShouldBe(list.Images[3]);
        list.SelectVictim(list.Images[1], missingBytes: 21).ShouldBeNull();
    }

    [Theory]
    [InlineData("123-abcd", true, 1, null, true)]
    [InlineData("123-abcd", true, 60, 1, true)]
    [InlineData("123-abcd", true, 60, 60, false)]
    [InlineData("123-abcd", true, -60, null, false)]
    [InlineData("sandbox", false, 1, 1, false)]
    [InlineData(Lease.StagingPrefix + "1", true, 1, null, false)]
    public void Lease_of_a_pull_counts_while_it_is_young_or_bytes_arrive(
        string id, bool expires, int leaseMinutes, int? ingestMinutes, bool isRunning)
    {
        var now = DateTimeOffset.UnixEpoch.AddDays(1);
        Ingest[] ingests = ingestMinutes is { } age ? [new("k8s.io", $"layer-{s_digest}", "", 1, 2, now.AddMinutes(-age))] : [];

        RunningPulls.IsAnyRunning([new Lease(id, now.AddMinutes(-leaseMinutes), expires)], () => ingests, now).ShouldBe(isRunning);
    }
}
