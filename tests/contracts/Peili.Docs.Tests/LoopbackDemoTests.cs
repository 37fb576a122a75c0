using Peili.Docs.Tests.Support;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Processes;
using Peili.TestSupport;

namespace Peili.Docs.Tests;

/// <summary>The demo without root. It is also the real pull of <c>make check</c>, because every user can run it.</summary>
[Tier(Tier.Integration)]
public sealed class LoopbackDemoTests
{
    [Fact]
    public async Task Without_capabilities_an_image_arrives_from_a_peer_in_an_outage_and_a_kill_leaves_nothing()
    {
        var newest = Enum.GetValues<ContainerdRelease>().LastOrDefault(release => ContainerdInstallation.WhyNot(release) is null);
        var version = $"{newest}".TrimStart('V').Replace('_', '.');
        var whyNot = ContainerdInstallation.WhyNot(newest);
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(5));

        // Root keeps its access to files, because the checkout may be another user's.
        string[] prefix = Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-all,+dac_override", "--inh-caps=-all"] : [];
        using var demo = Command.Start(
            "env", [.. prefix, DemoProgram.Path, "loopback", "--containerd", version, "--keep"], new() { InheritsError = true });
        string folder;
        try
        {
            var shown = await DemoProgram.ReadUntilRestAsync(demo, timeout.Token);

            shown.ShouldNotContain("FAILED", Case.Sensitive, shown);
            shown.ShouldContain("passed  all 3 pulls succeeded, 2 of them without upstream");
            shown.ShouldContain("passed  without Peili, the same pull failed");
            folder = DemoProgram.FindFolder(shown);
            Directory.Exists(folder).ShouldBeTrue();
        }
        finally
        {
            demo.Kill();
        }

        // The folder is removed only after the last daemon has ended.
        await Eventually.IsTrueAsync(() => !Directory.Exists(folder), "the nodes are gone");
    }
}
