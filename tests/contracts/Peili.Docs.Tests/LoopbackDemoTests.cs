using Peili.Docs.Tests.Support;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Processes;
using Peili.TestSupport;

namespace Peili.Docs.Tests;

/// <summary>The demo without root. It is also the real pull of <c>make check</c>, because every user can run it.</summary>
[Tier(Tier.Integration)]
public sealed class LoopbackDemoTests
{
    /// <summary>
    /// Turns root into nobody, with an empty /run that is root's. The kernel refuses user namespaces in a chroot.
    /// One capability stays, to read a checkout and a cache in root's home.
    /// </summary>
    private const string AsNobody =
        """
        mount -t tmpfs tmpfs /run
        mkdir /run/root
        mount --rbind / /run/root
        mount -t tmpfs -o mode=755 tmpfs /run/root/run
        exec chroot /run/root setpriv --reuid=65534 --regid=65534 --clear-groups --securebits=+no_setuid_fixup \
            --bounding-set=-all,+dac_read_search --inh-caps=-all,+dac_read_search --ambient-caps=+dac_read_search env TMPDIR=/tmp "$@"
        """;

    private static readonly string[] s_asNobody = ["unshare", "--mount", "sh", "-ec", AsNobody, "as-nobody"];

    [Fact]
    public Task For_an_ordinary_user_an_image_arrives_from_a_peer_in_an_outage_and_a_kill_leaves_nothing()
    {
        var newest = Enum.GetValues<ContainerdRelease>().LastOrDefault(release => ContainerdInstallation.WhyNot(release) is null);
        return ShouldPassAsync(newest, CanBecomeNobody() ? s_asNobody : []);
    }

    /// <summary>The test above stays root in a container that may not mount. This one skips there, which fails the gate.</summary>
    [Theory]
    [InlineData(ContainerdRelease.V1_6)]
    [InlineData(ContainerdRelease.V1_7)]
    [Tier(Tier.E2E)]
    public Task It_passes_as_nobody_with_an_older_containerd(ContainerdRelease release)
    {
        Assert.SkipUnless(CanBecomeNobody(), "becoming nobody with an empty /run needs root, and mounts");
        return ShouldPassAsync(release, s_asNobody);
    }

    private static bool CanBecomeNobody() => Environment.IsPrivilegedProcess && Command.Run("env", [.. s_asNobody, "true"]).ExitCode == 0;

    private static async Task ShouldPassAsync(ContainerdRelease release, string[] prefix)
    {
        var version = $"{release}".TrimStart('V').Replace('_', '.');
        var whyNot = ContainerdInstallation.WhyNot(release);
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(5));

        using var demo = Command.Start(
            "sh", ["-c", "exec \"$@\" 2>&1", "demo", .. prefix, DemoProgram.Path, "loopback", "--containerd", version, "--keep"]);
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
