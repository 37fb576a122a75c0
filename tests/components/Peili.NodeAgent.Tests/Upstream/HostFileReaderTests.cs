using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Files;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

[Tier(Tier.E2E)]
public sealed class HostFileReaderTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task Containerd_reads_the_current_target_of_a_link_and_nothing_is_left(string release)
    {
        await using var containerd = await ContainerdProcess.StartAsync(release: release);
        using var client = new ContainerdClient(containerd.Socket, "k8s.io");
        using var node = new TestDirectory();
        var reader = new HostFileReader(client, node.PathOf("state"));
        var link = File.CreateSymbolicLink(node.PathOf("hosts"), node.PathOf("target")).FullName;
        (await reader.ReadTextAsync(link, Cancellation)).ShouldBeNull();

        foreach (var text in new[] { "first\n", "first\n", "", "second\n" })
        {
            File.Move(node.Write("new", text), node.PathOf("target"), overwrite: true);
            (await reader.ReadTextAsync(link, Cancellation)).ShouldBe(text);
        }

        await Should.ThrowAsync<RpcException>(reader.ReadTextAsync(node.Path, Cancellation));
        Directory.EnumerateFileSystemEntries(node.PathOf("state")).ShouldBeEmpty();
        await containerd.CollectGarbageAsync();
        (await client.ListContentAsync(Cancellation).CountAsync(Cancellation)).ShouldBe(0);
    }
}
