using System.Text;
using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Pulls;

/// <summary>The record of a pull, against what containerd writes into its ingests.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class PullRecordTests(Nodes nodes)
{
    private const int Step = 1024 * 1024;

    private readonly TestBlob _layer = TestBlob.Random(TestBlob.Large);

    [Fact]
    public Task A_download_that_containerd_resumes_counts_all_bytes() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(_layer);

        while (ingest.Written < _layer.Length)
        {
            await scenario.IsNotFoundAsync(_layer.Path, $"Range: bytes={ingest.Written}-");
            ingest.Write(Step);
        }

        (await CommitAsync(scenario, ingest)).UpstreamBytes.ShouldBe(_layer.Length);
    });

    [Fact]
    public Task Bytes_of_a_peer_that_containerd_writes_late_do_not_count_for_upstream() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        const int fromPeer = 1_500_000;
        scenario.Add(FakePeer.Holding(_layer, exchange =>
            exchange.Request.Range is null ? exchange.SendBlobShortAsync(_layer, fromPeer) : exchange.SendEmptyAsync(404)));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(_layer);

        await scenario.FetchAsync(_layer);
        ingest.Write(_layer.Length);

        var record = await CommitAsync(scenario, ingest);
        (record.PeerBytes, record.UpstreamBytes).ShouldBe((fromPeer, _layer.Length - fromPeer));
    });

    /// <summary>containerd fetches a layer once. A second pull that needs it waits without a request.</summary>
    [Fact]
    public Task A_pull_lasts_while_another_one_receives_its_layer() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(_layer);
        await scenario.IsNotFoundAsync(_layer.Path);

        await PullManifestAsync(scenario, "unrelated", TestBlob.Random(TestBlob.Small));
        await PullManifestAsync(scenario, "waiting", _layer);

        await Eventually.IsTrueAsync(
            () => Find("waiting").Seconds > Find("unrelated").Seconds + 2 && !Find("unrelated").IsRunning, "only the waiting pull goes on");
        ingest.Abort();

        PullReport Find(string name) => scenario.Agent.Pulls.List().Single(pull => pull.Image.Contains(name, StringComparison.Ordinal));
    });

    private static async Task PullManifestAsync(FaultScenario scenario, string repository, TestBlob layer)
    {
        var manifest = new TestBlob(Encoding.UTF8.GetBytes($$"""
            {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": [
                {"mediaType": "application/vnd.oci.image.layer.v1.tar+gzip", "digest": "{{layer.Digest}}", "size": {{layer.Length}}}]}
            """));
        using var ingest = new ImitatedIngest(scenario.Agent.Store, manifest.Bytes, kind: "manifest");
        ingest.Open();
        await scenario.IsNotFoundAsync($"/v2/{repository}/manifests/{manifest.Digest}?ns=registry.test");
        ingest.Write(manifest.Length);
        ingest.Commit();
    }

    private static async Task<PullReport> CommitAsync(FaultScenario scenario, ImitatedIngest ingest)
    {
        ingest.Commit();
        await Eventually.IsTrueAsync(() => !scenario.Agent.Pulls.List().Single().IsRunning, "the pull has ended");
        return scenario.Agent.Pulls.List().Single();
    }
}
