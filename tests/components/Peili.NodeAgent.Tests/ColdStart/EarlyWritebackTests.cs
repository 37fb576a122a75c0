using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

[Tier(Tier.E2E)]
public sealed partial class EarlyWritebackTests
{
    private const int Written = 32 * 1024 * 1024;

    [Fact]
    public async Task A_blob_from_another_node_goes_to_the_disk_before_its_commit()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "first", []);
        var store = agent.Store;
        Assert.SkipWhen(new DriveInfo(store.Root)
            .DriveType == DriveType.Ram, "the temporary folder is in memory, where nothing is written to a disk");

        // The kernel also writes by itself, older files first. A round in which it did shows nothing.
        await Eventually.IsTrueAsync(
            async () =>
            {
                using var untouched = ImitatedIngest.Open(store, 4096);
                using var ingest = ImitatedIngest.Open(store, Written + 1);
                Assert.SkipWhen(DirtyPagesOf(ingest.DataPath) is null,
                    "the kernel has no cachestat (Linux 6.5), which counts the unwritten pages of a file");
                (await agent.BeginSessionAsync(ingest)).Follow(["second"]);

                untouched.Write(1000);
                ingest.Write(Written);

                await Eventually.IsTrueAsync(() => DirtyPagesOf(ingest.DataPath) == 0, "nothing is left for the commit");
                return DirtyPagesOf(untouched.DataPath) > 0;
            },
            "it is written before an older file");
    }

    private static long? DirtyPagesOf(string path)
    {
        const long cachestat = 451;
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        var pages = new long[5];
        return Call(cachestat, file, [0, Written], pages, 0) == 0 ? pages[1] : null;
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long Call(long number, SafeFileHandle file, ReadOnlySpan<long> range, Span<long> pages, long flags);
}
