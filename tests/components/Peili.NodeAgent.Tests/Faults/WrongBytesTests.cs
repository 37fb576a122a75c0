using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>Fault injection: peers on bare sockets that send other bytes than the digest says.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class WrongBytesTests(Nodes nodes)
{
    [Theory]
    [InlineData("")]
    [InlineData("Range: bytes=0-")]
    public Task A_small_wrong_blob_is_fetched_again_from_another_holder_before_a_byte_is_sent(string range) => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Small);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        scenario.Add(FakePeer.HoldingOnce(() => wrong.Gets.Count > 0, blob));
        await scenario.StartAsync();

        var answer = await scenario.FetchAsync(blob, range.Length > 0 ? [range] : []);

        answer.Status.ShouldBe(200);
        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest).ShouldBeTrue();
        scenario.Agent.Locator.IsAvoided(wrong.Peer).ShouldBeFalse();
        scenario.Agent.Log.Errors.ShouldHaveSingleItem().ShouldContain($"{wrong.Peer}");
    });

    [Fact]
    public Task A_small_wrong_blob_that_nobody_else_has_is_a_miss_and_not_asked_for_again() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Small);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();

        await scenario.IsNotFoundAsync(blob.Path);
        await scenario.IsNotFoundAsync(blob.Path);

        wrong.Gets.Count.ShouldBe(1);
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        scenario.Agent.Statistics.PeerBytes.ShouldBe(0);
    });

    [Fact]
    public Task Of_a_large_wrong_blob_the_end_never_arrives_and_its_sender_is_avoided_for_it() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();

        var answer = await scenario.FetchAsync(blob);

        answer.Status.ShouldBe(200);
        answer.EndedShort.ShouldBeTrue();
        answer.WasReset.ShouldBeFalse();
        answer.Body.Length.ShouldBe(blob.Length - TransferLimits.WithheldTail);
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest).ShouldBeTrue();
        scenario.Agent.Locator.IsAvoided(wrong.Peer).ShouldBeFalse();
        scenario.Agent.Log.Errors.ShouldHaveSingleItem().ShouldContain($"{blob.Digest}");

        await scenario.IsNotFoundAsync(blob.Path);
        wrong.Gets.Count.ShouldBe(1);
    });

    [Fact]
    public Task After_a_large_wrong_blob_the_next_request_gets_it_from_another_holder() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var isOver = false;
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        scenario.Add(FakePeer.HoldingOnce(() => isOver, blob));
        await scenario.StartAsync();
        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeTrue();
        isOver = true;

        var answer = await scenario.FetchAsync(blob);

        answer.EndedShort.ShouldBeFalse();
        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
        wrong.Gets.Count.ShouldBe(1);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Who_sent_the_wrong_rest_of_a_blob_is_avoided_for_it_the_first_time(bool relay) => FaultScenario.RunAsync(nodes, async scenario =>
    {
        const int had = 1_000_000;
        scenario.Change = options => options with { Relay = new RelayOptions { IsOn = relay } };
        var blob = TestBlob.Random(TestBlob.Large);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob, written: blob.Corrupted());
        ingest.Write(had);

        var answer = await scenario.FetchAsync(blob, $"Range: bytes={had}-");
        answer.Status.ShouldBe(206);
        ingest.Write(blob.Length - had);
        ingest.CloseData();

        await Eventually.IsTrueAsync(() => scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest), "its sender is known");
        ingest.Abort();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
    });

    [Fact]
    public Task Who_sent_a_blob_that_containerd_refuses_is_avoided_for_it() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob, written: blob.Corrupted());

        var answer = await scenario.FetchAsync(blob);
        answer.EndedShort.ShouldBeFalse("containerd hashes it");
        scenario.Agent.Statistics.WrongDigests.ShouldBe(0);
        ingest.Write(blob.Length);
        ingest.CloseData();

        await Eventually.IsTrueAsync(() => scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest), "its sender is known");
        ingest.Abort();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        await scenario.IsNotFoundAsync(blob.Path);
    });

    /// <summary>Its client gives back its lease when a pull fails, and containerd's garbage collection takes the ingest at once.</summary>
    [Fact]
    public Task Who_sent_a_blob_that_containerd_refuses_and_deletes_at_once_is_avoided_for_it() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob, written: blob.Corrupted());

        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeFalse();
        ingest.Write(blob.Length);
        ingest.CloseData();
        ingest.Abort();

        await Eventually.IsTrueAsync(() => scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest), "its sender is known");
    });

    [Fact]
    public Task A_pull_right_after_a_refused_one_does_not_ask_the_same_node() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var wrong = scenario.Add(FakePeer.Holding(blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob, written: blob.Corrupted());
        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeFalse();
        ingest.Write(blob.Length);
        ingest.CloseData();
        ingest.Abort();
        SpinWait.SpinUntil(() => scenario.Agent.Services.GetRequiredService<GrowingBlobs>().Find(blob.Digest) is null, TimeSpan.FromMinutes(1)).ShouldBeTrue();

        await scenario.IsNotFoundAsync(blob.Path);

        wrong.Gets.Count.ShouldBe(1);
    });

    [Fact]
    public Task Sender_of_the_wrong_first_half_is_found_after_an_interrupted_pull() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var isInterrupted = false;
        var wrong = scenario.Add(FakePeer.HoldingOnce(() => !isInterrupted, blob, exchange => exchange.SendBlobAsync(blob, blob.Corrupted())));
        var good = scenario.Add(FakePeer.HoldingOnce(() => isInterrupted, blob));
        await scenario.StartAsync();
        var half = (blob.Length / 2) + 1;
        using var ingest = scenario.Ingest(blob, written: blob.Corrupted());
        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeFalse();
        ingest.Write(half);
        ingest.GiveUp();
        var refusals = scenario.Agent.Services.GetRequiredService<RefusalCheck>();
        await Eventually.IsTrueAsync(() => scenario.Agent.Services.GetRequiredService<GrowingBlobs>().Find(blob.Digest)?.State == GrowingBlobState.Released, "it is interrupted");
        isInterrupted = true;

        ingest.Resume();
        (await scenario.FetchAsync(blob, $"Range: bytes={half}-")).Status.ShouldBe(206);
        ingest.Write(blob.Length - half);
        ingest.CloseData();

        await Eventually.IsTrueAsync(() => refusals.Count == 0, "it was looked at");
        ingest.Abort();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        scenario.Agent.Health.SentWrong(good.Peer, blob.Digest).ShouldBeFalse();
        scenario.Agent.Health.IsDoubtful(blob.Digest).ShouldBeTrue();

        // Upstream does not answer, so the blob comes from one node at a time.
        isInterrupted = false;
        using var next = scenario.Ingest(blob, written: blob.Corrupted());
        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeFalse();
        next.Write(blob.Length);
        next.CloseData();

        await Eventually.IsTrueAsync(() => scenario.Agent.Health.SentWrong(wrong.Peer, blob.Digest), "its sender is known");
        next.Abort();
        scenario.Agent.Health.SentWrong(good.Peer, blob.Digest).ShouldBeFalse();
    });

    [Fact]
    public Task Whoever_sent_a_good_blob_that_containerd_does_not_commit_is_not_blamed() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var good = scenario.Add(FakePeer.Holding(blob));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob);
        (await scenario.FetchAsync(blob)).EndedShort.ShouldBeFalse();
        ingest.Write(blob.Length);
        ingest.CloseData();

        await Eventually.IsTrueAsync(() => scenario.Agent.Services.GetRequiredService<RefusalCheck>().Count == 0, "it was looked at");
        scenario.Agent.Health.SentWrong(good.Peer, blob.Digest).ShouldBeFalse();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(0);
        File.Exists(ingest.DataPath).ShouldBeTrue("the next pull goes on with it");
        ingest.Abort();
    });

    [Fact]
    public Task A_right_blob_under_another_digest_than_the_one_asked_for_is_wrong() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var asked = TestBlob.Random(TestBlob.Small);
        var sent = TestBlob.Random(TestBlob.Small);
        scenario.Add(FakePeer.Holding(asked, exchange => exchange.SendBlobAsync(sent)));
        await scenario.StartAsync();

        await scenario.IsNotFoundAsync(asked.Path);
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
    });
}
