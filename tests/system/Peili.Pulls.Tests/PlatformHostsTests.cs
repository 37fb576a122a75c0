using System.Net;
using System.Security.Cryptography.X509Certificates;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>
/// hosts.toml as Talos, GKE and Bottlerocket write it from their own settings: the agent comes first, without the secret, and what the platform wrote stays.
/// The platforms themselves are not run.
/// </summary>
/// <param name="nodes">Nodes of a flavor whose own entries have no secret.</param>
public abstract class PlatformHostsTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    private static int s_lastPort = 5200;

    [Fact]
    public async Task The_registry_has_the_word_and_the_nodes_have_it_while_the_registry_is_down()
    {
        await PrepareAsync();
        await using var front = await RegistryFront.StartAsync(Nodes.Cluster, Interlocked.Increment(ref s_lastPort), Cancelled);
        foreach (var node in Nodes.Cluster.Nodes)
        {
            var file = Path.Combine(Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, front.Host)).FullName, "hosts.toml");
            await File.WriteAllTextAsync(file, $"[host.\"http://127.0.0.1:29950\"]\n  capabilities = [\"pull\", \"resolve\"]\n[host.\"http://{front.Host}\"]\n  capabilities = [\"pull\", \"resolve\"]\n", Cancelled);
        }

        var old = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.First, old);
        var moved = await Nodes.Cluster.BuildAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        await Nodes.Cluster.Upstream.PushAsync(moved, old.Repository, old.Tag, Cancelled);
        await PullAsync(Nodes.Second, old.ByTag);
        (await Nodes.Second.Containerd.ReadImageStatusAsync(old.ByTag, Cancelled)).ShouldNotBeNull().Digests.ShouldContain(digest => digest.EndsWith(moved.Root.Digest, StringComparison.Ordinal), Nodes.ReadAgentLogs());

        front.IsPrivate = true;
        (await Nodes.Third.Containerd.PullAsync(old.ByDigest, Patience, Cancelled)).Error.ShouldNotBeNull()
            .ShouldContain("pull access denied");
        await WaitForGrantAsync(Nodes.Second, old.ByTag, "None");
        (await Nodes.Second.Containerd.PullAsync(old.ByDigest, new NetworkCredential(RegistryFront.User, RegistryFront.Secret), Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());

        // By digest only where another image of this registry is.
        await WaitForGrantAsync(Nodes.Second, old.ByTag, "Credentials");
        front.AnswerWith(503);
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.Second, moved, Cancelled);
        await PullAsync(Nodes.Third, old.ByTag, RegistryFront.Login);
        await PullAsync(Nodes.Third, old.ByDigest, RegistryFront.Login);
    }

    [Fact]
    public async Task The_first_pull_from_a_registry_fails_with_the_registrys_reason_where_the_agent_writes_the_files()
    {
        await PrepareAsync();
        var address = Nodes.Cluster.Upstream.Machine.Address;
        var (pem, key) = Nodes.Authority.Issue(identity: null, address: address);
        using var untrusted = X509Certificate2.CreateFromPem(pem, key);
        var port = Interlocked.Increment(ref s_lastPort);
        await using var front = await RegistryFront.StartAsync(Nodes.Cluster, port, Cancelled, untrusted);

        var pull = await Nodes.First.Containerd.PullAsync($"{address}:{port}/team/app:1", Patience, Cancelled);

        pull.Error.ShouldNotBeNull().ShouldContain("certificate");
    }

    /// <summary>Without a folder of its own, a probe uses the registry's file, and containerd forwards that file's headers.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task In_a_folder_that_has_become_read_only_probes_use_only_files_without_the_secret(bool isPlatformsFile)
    {
        await PrepareAsync();
        var node = Nodes.First;
        await using var front = await RegistryFront.StartAsync(Nodes.Cluster, Interlocked.Increment(ref s_lastPort), Cancelled);
        var server = $"server = 'http://{front.Host}'\n";
        await WriteHostsAsync(node, front.Host, isPlatformsFile ? $"{server}[host.'http://127.0.0.1:29950']\n" : server);
        await WriteHostsAsync(Nodes.Second, front.Host, server);
        var image = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.Second, image);
        front.Reset();
        front.AnswerWith(503);

        var hosts = node.Containerd.HostsDirectory;
        (await node.Machine.RunAsync("mount", ["-o", "bind,ro", hosts, hosts], Cancelled)).OutputOrThrow("mount");
        try
        {
            await PullAsync(node, image.ByTag);
        }
        finally
        {
            // umount reads /proc/self, so it must run in the machine's PID namespace.
            await using var umount = await node.Machine.StartProcessAsync("umount", ["--lazy", hosts], cancellationToken: Cancelled);
            (await umount.Exited).ShouldBe(0);
        }

        front.Requests.ShouldNotContain(request => request.HasAgentSecret);
        if (isPlatformsFile)
        {
            front.Requests.ShouldContain(request => request.IsProbe);
        }
    }
}

#pragma warning disable MA0048 // The same on each release.
/// <summary>Nodes of a flavor whose own entries have no secret.</summary>
public abstract class PlatformNodes(ContainerdRelease release) : MirroredCluster(new ClusterOptions { Node = new NodeOptions { Containerd = release } })
{
    /// <inheritdoc/>
    protected override IReadOnlyList<string> Arguments { get; } = ["--flavor", "talos"];
}

/// <inheritdoc/>
public sealed class PlatformNodes1_6() : PlatformNodes(ContainerdRelease.V1_6);

/// <inheritdoc/>
public sealed class PlatformNodes1_7() : PlatformNodes(ContainerdRelease.V1_7);

/// <inheritdoc/>
public sealed class PlatformNodes2_1() : PlatformNodes(ContainerdRelease.V2_1);

public sealed class PlatformHostsTests1_6(PlatformNodes1_6 nodes) : PlatformHostsTests(nodes), IClassFixture<PlatformNodes1_6>;

public sealed class PlatformHostsTests1_7(PlatformNodes1_7 nodes) : PlatformHostsTests(nodes), IClassFixture<PlatformNodes1_7>;

public sealed class PlatformHostsTests2_1(PlatformNodes2_1 nodes) : PlatformHostsTests(nodes), IClassFixture<PlatformNodes2_1>;
#pragma warning restore MA0048
