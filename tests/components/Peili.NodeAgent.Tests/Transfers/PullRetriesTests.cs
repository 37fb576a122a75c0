using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Transfers;

/// <summary>The retry of a pull that left its holder, and then failed at the registry.</summary>
public sealed class PullRetriesTests
{
    private static readonly Digest s_layer = Digest.Of(new byte[Digest.ByteLength]);

    /// <summary>kubelet waits between 10 s and 5 minutes.</summary>
    [Theory]
    [InlineData("team/app", true, 0, true)]
    [InlineData("team/app", true, 300, true)]
    [InlineData("team/app", true, 601, false)]
    [InlineData("team/app", false, 10, false)]
    [InlineData("team/other", true, 10, false)]
    public void Only_the_retry_stays_with_the_holders(string repository, bool hasLeftHolder, int seconds, bool isRetry)
    {
        var time = new FakeTimeProvider();
        using var upstream = new HealthWithoutCri(time);
        var pulls = new PullTable(upstream.Health, time, NullLogger<PullTable>.Instance);
        var retries = new PullRetries(pulls, upstream.Health, time);
        var blob = new ContentRequest(
            new RegistryPath("team/app", ContentKind.Blob, new RegistryReference(s_layer, null)), "registry.test");
        var tag = blob with { Path = new RegistryPath(repository, ContentKind.Manifest, new RegistryReference(null, "1")) };
        retries.AddMiss(blob, s_layer, hasLeftHolder);
        time.Advance(TimeSpan.FromSeconds(seconds));

        retries.OnResolution(tag);

        pulls.Of(tag).IsRetry.ShouldBe(isRetry);
    }
}
