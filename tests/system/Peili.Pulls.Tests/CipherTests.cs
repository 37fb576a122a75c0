using System.Net.Security;
using System.Net.Sockets;
using Peili.AgentApi.Security;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Network;

namespace Peili.Pulls.Tests;

/// <summary>An agent whose /proc/cpuinfo is that of a Raspberry Pi 4, beside agents on this machine's processor.</summary>
[Collection(typeof(SharedNodes1_6))]
public sealed class CipherTests(Cluster1_6 nodes) : ClusterTest(nodes)
{
    [Fact]
    public async Task An_agent_without_AES_instructions_serves_with_ChaCha20_and_with_AES_to_a_peer_that_lacks_it()
    {
        await PrepareAsync();
        var weak = Nodes.Third;
        await weak.Agent.StopAsync(Cancelled);
        await weak.Agent.StartAsync(Nodes.OptionsOf() with { Program = await WriteWrapperAsync() }, Cancelled);

        var aes = TlsCipherSuite.TLS_AES_256_GCM_SHA384;
        var chaCha = TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256;
        (await NegotiateAsync(weak, [aes, chaCha])).ShouldBe(chaCha);
        (await NegotiateAsync(weak, [aes])).ShouldBe(aes);

        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        var image = await SmallImageAsync();
        await PullAndAnnounceAsync(weak, image);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(Nodes.First, image.ByDigest);
    }

    private async Task<TlsCipherSuite> NegotiateAsync(ClusterNode node, TlsCipherSuite[] offered)
    {
        var (certificate, key) = Nodes.Authority.Issue();
        var options = PeerHandshake.ForClient(PeerCredentials.Parse(Nodes.Authority.Pem, certificate, key), (_, _) => true);
        options.CipherSuitesPolicy = new CipherSuitesPolicy(offered);
        await using var forward = new PortForward(node.Machine, node.Agent.AdvertisedEndpoint);
        using var client = new TcpClient();
        await client.ConnectAsync(forward.EndPoint, Cancelled);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(options, Cancelled);
        return tls.NegotiatedCipherSuite;
    }

    private async Task<string> WriteWrapperAsync()
    {
        var cpuInfo = Path.Combine(Nodes.Cluster.Directory, "cpuinfo");
        await File.WriteAllTextAsync(cpuInfo, "processor\t: 0\nFeatures\t: fp asimd evtstrm crc32 cpuid\n", Cancelled);
        var file = Path.Combine(Nodes.Cluster.Directory, "agent-without-aes");
        var script = $"""
            #!/bin/sh
            exec unshare --mount sh -ec 'mount --bind "$0" /proc/cpuinfo; exec "$@"' "{cpuInfo}" "{AgentOptions.DefaultProgram}" "$@"

            """;
        await File.WriteAllTextAsync(file, script, Cancelled);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return file;
    }
}
