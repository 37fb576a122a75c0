using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>A registry that only containerd reaches, for its environment names a proxy: no node knows the registry's name.</summary>
public abstract class ProxyTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    private const int ProxyPort = 5009;
    private const string Registry = "hidden.test:5000";

    [Fact]
    public async Task Its_word_counts()
    {
        await PrepareAsync();
        await using var proxy = await RegistryFront.StartAsync(Nodes.Cluster, ProxyPort, Cancelled);
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await WriteHostsAsync(node, Registry, $"server = \"http://{Registry}\"\n\n[host]\n");
        }

        var old = await SmallImageAsync() with { Registry = Registry };
        await PullAndAnnounceAsync(Nodes.First, old);
        var moved = await Nodes.Cluster.BuildAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        await Nodes.Cluster.Upstream.PushAsync(moved, old.Repository, old.Tag, Cancelled);

        await PullAsync(Nodes.Second, old.ByTag);
        (await Nodes.Second.Containerd.ReadImageStatusAsync(old.ByTag, Cancelled)).ShouldNotBeNull().Digests.ShouldContain(digest => digest.EndsWith(moved.Root.Digest, StringComparison.Ordinal), Nodes.ReadAgentLogs());

        proxy.IsPrivate = true;
        (await Nodes.Third.Containerd.PullAsync(old.ByDigest, Patience, Cancelled)).Error.ShouldNotBeNull().ShouldContain("pull access denied");
        await WaitForGrantAsync(Nodes.Third, old.ByTag, "None");
        (await Nodes.Third.Containerd.PullAsync(old.ByDigest, new NetworkCredential(RegistryFront.User, RegistryFront.Secret), Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());

        // Without the proxy the registry is away, and the cluster answers.
        await WaitAnnouncedAsync(Nodes.Second, old with { Image = moved });
        await WaitForGrantAsync(Nodes.Third, old.ByTag, "Credentials");
        proxy.AnswerWith(503);
        await PullAsync(Nodes.Third, old.ByTag, RegistryFront.Login);
    }

    /// <summary>Nodes whose containerd has the proxy.</summary>
    internal static ClusterOptions Options(ContainerdRelease release) => new()
    {
        Node = new NodeOptions
        {
            Containerd = release,
            Settings = new ContainerdSettings { Environment = new Dictionary<string, string> { ["HTTP_PROXY"] = $"http://upstream.test:{ProxyPort}" } },
        },
    };
}
