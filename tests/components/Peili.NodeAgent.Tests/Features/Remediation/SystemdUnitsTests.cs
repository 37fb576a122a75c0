using System.Net.Sockets;
using Peili.Containerd;
using Peili.NodeAgent.Features.Remediation;

namespace Peili.NodeAgent.Tests.Features.Remediation;

/// <summary>A bare socket stands in for systemd, which loses a greeting only by chance. The tests of remediation have the real one.</summary>
public sealed class SystemdUnitsTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("peili-systemd-");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task Authentication_is_complete_before_the_first_message_can_be_sent()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(_root.CreateSubdirectory("run/systemd").FullName, "private")));
        listener.Listen();

        var connecting = SystemdUnits.ConnectAsync(new HostRoot(_root.FullName), cancellation);
        using (var lines = new StreamReader(new NetworkStream(await listener.AcceptAsync(cancellation), ownsSocket: true)))
        {
            (await lines.ReadLineAsync(cancellation)).ShouldStartWith("\0AUTH EXTERNAL ");
            (await lines.ReadLineAsync(cancellation)).ShouldBe("BEGIN");
        }

        await Should.ThrowAsync<IOException>(connecting);
    }
}
