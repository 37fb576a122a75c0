using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.LocalCluster.Upstream;
using Peili.Reporting;

namespace Peili.Demo.Loopback;

/// <summary>The demonstration that needs neither root nor namespaces: three nodes with agents and one without, on loopback.</summary>
internal static class LoopbackDemonstration
{
    /// <summary>Runs it from the start to the end. Returns true if every promise was kept.</summary>
    public static async Task<bool> RunAsync(ContainerdRelease release, bool keep, Screen screen, CancellationToken cancellationToken)
    {
        var containerd = ContainerdInstallation.Find(release);
        await using var workspace = new Workspace();
        screen.Step("making an image, and starting an upstream registry with it");
        var built = await ImageBuilder.BuildAsync(DemoImages.SmallShop, Path.Combine(workspace.Folder, "image"), cancellationToken);
        var image = new PushedImage(built, UpstreamRegistry.Host, "demo/shop", "1.0");
        DemoImages.Describe(image, screen);
        await using var registry = new LoopbackRegistry(image);
        await registry.StartAsync(cancellationToken);

        using var authority = new CertificateAuthority();
        var security = new SecurityFiles(Path.Combine(workspace.Folder, "security"), authority);
        var nodes = Enumerable.Range(1, 3).Select(number => new LoopbackNode($"node{number}", workspace, containerd)).ToArray();
        foreach (var node in nodes)
        {
            await node.StartContainerdAsync(registry.Address, cancellationToken);
            await node.StartAgentAsync(nodes[0].PeerAddress, security, cancellationToken);
            screen.Step($"{node.Name} ({node.PeerAddress}): containerd {containerd.Version}, agent ready");
        }

        var control = new LoopbackNode("node4", workspace, containerd);
        await control.StartContainerdAsync(registry.Address, cancellationToken);
        screen.Step($"{control.Name}: the same containerd, without Peili");

        var ledger = new Ledger(new LoopbackSite(nodes, registry));
        await PullAsync(nodes[0], image.ByTag);
        await Task.WhenAll(nodes.Skip(1).Select(node => node.WaitAnnouncedAsync(nodes[0], image, cancellationToken)));
        await ledger.SwitchUpstreamOffAsync(cancellationToken);
        screen.Step("upstream is switched off");
        await PullAsync(nodes[1], image.ByTag);
        await PullAsync(nodes[2], image.ByDigest);
        var withoutPeili = await control.PullAsync(image.ByTag, cancellationToken);

        PullTable.Show(screen, ledger.Pulls, "ctr content fetch, which does not unpack.");
        var promises = new Promises(screen);
        await ledger.CheckAsync(promises, cancellationToken);
        var isRefused = withoutPeili.Error?.Contains("connection refused", StringComparison.Ordinal) == true;
        promises.Check("without Peili, the same pull failed: connection refused", isRefused ? [] : [withoutPeili.Error ?? "it succeeded"]);
        if (keep)
        {
            await LookAroundAsync(workspace, nodes, screen, cancellationToken);
        }

        return promises.AllKept;

        Task PullAsync(LoopbackNode node, string reference)
        {
            screen.Step($"{node.Name} pulls it {Pull.HowOf(reference)}");
            return ledger.PullAsync(node.Name, image, reference, () => node.PullAsync(reference, cancellationToken), cancellationToken);
        }
    }

    private static Task LookAroundAsync(Workspace workspace, LoopbackNode[] nodes, Screen screen, CancellationToken cancellationToken)
    {
        screen.Line();
        screen.Verbatim($"The nodes go on running below {workspace.Folder}, upstream stays off. Each has a web page and a status:");
        foreach (var node in nodes)
        {
            var address = node.OperationsAddress;
            screen.Verbatim($"  {node.Name}  http://{address}/  {AgentOptions.DefaultProgram} status --ops-address {address}");
        }

        return Rest.UntilToldAsync(screen, cancellationToken);
    }
}
