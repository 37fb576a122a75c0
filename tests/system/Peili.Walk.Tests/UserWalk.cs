using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests;

/// <summary>A user's first steps, by the plugin's archive and kubectl alone: install, remedy, outage, load, reboot, uninstall.</summary>
internal sealed class UserWalk(Site site, IWalkCluster cluster, Administrator administrator)
{
    private const string LoadedImage = "local.peili.invalid/shop:dev";
    private const string Running = "Running";
    private const string IsReady = """{.status.conditions[?(@.type=="Ready")].status}""";

    private int _images;
    private int _pods;

    /// <summary>Pulls from the registry.</summary>
    private string Holder => cluster.Nodes[0];

    /// <summary>Pulls in the outage. In a cluster of one node it is the holder, whose agent then serves its own store.</summary>
    private string Puller => cluster.Nodes[^1];

    public async Task RunAsync()
    {
        await WaitForAllAsync("nodes");
        var originalHosts = await ReadHostsAsync();
        try
        {
            await InstallAsync();
            var (first, second, unheld) = (await PublishAsync(), await PublishAsync(), await PublishAsync());
            await HoldAsync(first);
            await HoldAsync(second);

            await site.SwitchRegistryOffAsync();
            (await StartPodAsync(Puller, first)).ShouldBe(Running);
            (await StartPodAsync(Puller, unheld)).ShouldNotBe(Running, "the registry is off, and no node has this image");
            await LoadAsync();

            await RebootAsync(Puller);
            (await StartPodAsync(Puller, second)).ShouldBe(Running);
            (await StartPodAsync(Puller, LoadedImage)).ShouldBe(Running);

            await site.SwitchRegistryOnAsync();
            await UninstallAsync();
            (await ReadHostsAsync()).ShouldBe(originalHosts);
            foreach (var node in cluster.Nodes)
            {
                (await StartPodAsync(node, unheld)).ShouldBe(Running);
            }
        }
        catch
        {
            await administrator.TryAsync("kubectl get pods,events --all-namespaces --output wide");
            await administrator.TryAsync($"cd '{site.LogFolder}' && kubectl peili bundle");
            throw;
        }
    }

    private async Task InstallAsync()
    {
        var installation = await administrator.TryAsync("kubectl peili install");
        installation.ExitCode.ShouldBe(cluster.NeedsRemedy ? 1 : 0, installation.Output + installation.Error);
        installation.Output.ShouldNotContain("warning:");
        var flavors = await administrator.GetAsync("nodemirrorstatus", "{.status.flavor}");
        flavors.ShouldBe(cluster.Nodes.Select(_ => cluster.Flavor));
        (await administrator.GetAsync("events --all-namespaces", "{.reason}")).ShouldNotContain("RolloutStopped");
        if (cluster.NeedsRemedy)
        {
            installation.Output.Split('\n').Where(line => line.Contains("config_path is not set", StringComparison.Ordinal))
                .ShouldHaveSingleItem();
            await administrator.RunAsync(RemedyIn(installation.Output));
            var reasons = await administrator.WaitForAsync(
                $"nodemirrorstatus --field-selector metadata.name={Holder}",
                """{.status.conditions[?(@.type=="Ready")].reason}""",
                reasons => reasons is ["RestartPending" or "Mirroring"]);
            if (reasons is ["RestartPending"])
            {
                await RebootAsync(Holder);
            }
        }

        await WaitForAllAsync("nodemirrorstatus");
        await administrator.WaitForSuccessAsync("kubectl peili status");
    }

    /// <summary>Returns the command that the installation has printed, as a user would copy it.</summary>
    private static string RemedyIn(string output)
    {
        const string command = "kubectl patch ";
        var line = output.Split('\n').FirstOrDefault(line => line.Contains(command, StringComparison.Ordinal));
        line.ShouldNotBeNull($"the installation prints no remedy:\n{output}");
        return line[line.IndexOf(command, StringComparison.Ordinal)..];
    }

    private async Task HoldAsync(string image)
    {
        (await StartPodAsync(Holder, image)).ShouldBe(Running);
        await administrator.WaitForSuccessAsync($"kubectl peili locate {image}");
    }

    private async Task LoadAsync()
    {
        var archive = Path.Combine(site.Folder, "shop.tar");
        var image = await site.Cluster.BuildAsync(NewWorkload(), Site.Cancellation);
        await image.WriteOciArchiveAsync(archive, LoadedImage, Site.Cancellation);
        await administrator.RunAsync($"kubectl peili load '{archive}'");
        (await StartPodAsync(Holder, LoadedImage)).ShouldBe(Running);
    }

    private async Task RebootAsync(string node)
    {
        // The API keeps a rebooted node's last status, so only a new container shows that its agent is back.
        var agent = $"pods -n peili-system -l app.kubernetes.io/name=peili-agent --field-selector spec.nodeName={node}";
        const string readyContainer = "{.status.containerStatuses[?(@.ready==true)].containerID}";
        var before = (await administrator.GetAsync(agent, readyContainer)).ShouldHaveSingleItem();
        await cluster.RebootAsync(node);
        await administrator.WaitForAsync(agent, readyContainer, containers => containers is [var now] && now != before);
        await administrator.WaitForSuccessAsync($"kubectl peili check {node}");
    }

    private async Task UninstallAsync()
    {
        await administrator.RunAsync("kubectl delete pods --all");
        await administrator.RunAsync("kubectl peili uninstall");
        var objects = await administrator.GetAsync("nodes,namespaces,crds,clusterroles,clusterrolebindings", "{.metadata}");
        objects.ShouldNotContain(metadata => metadata.Contains("peili", StringComparison.Ordinal));
        foreach (var node in cluster.Nodes)
        {
            var records = await RunOnAsync(node, "ctr --namespace k8s.io images list --quiet && ctr --namespace k8s.io leases list");

            // kubelet collects the loaded image like any other.
            var own = records.Split('\n').Where(record => record.Contains("peili", StringComparison.Ordinal));
            own.Where(record => !record.StartsWith("local.peili.invalid/", StringComparison.Ordinal)).ShouldBeEmpty(node);
        }
    }

    /// <summary>Starts a pod that must pull its image. Returns <see cref="Running"/>, or the error of kubelet's first attempt.</summary>
    private async Task<string> StartPodAsync(string node, string image)
    {
        var pod = $"pod{++_pods}";
        var overrides = $$$"""{"spec":{"nodeName":"{{{node}}}","terminationGracePeriodSeconds":1}}""";
        await administrator.RunAsync(
            $"kubectl run {pod} --image {image} --image-pull-policy Always --restart Never --overrides '{overrides}'");
        var states = await administrator.WaitForAsync(
            $"pods --field-selector metadata.name={pod}",
            "{.status.phase}{.status.containerStatuses[0].state.waiting}",
            states => states is [var state] && IsFinal(state));
        return states[0];

        static bool IsFinal(string state) => state is Running or "Failed" || state.Contains("ImagePull", StringComparison.Ordinal);
    }

    private async Task<string> PublishAsync()
    {
        var recipe = NewWorkload();
        var image = await site.Cluster.PublishAsync(recipe, $"team/app{recipe.Seed}", "1", Site.Cancellation);
        return $"{cluster.Registry}/{image.Repository}:{image.Tag}";
    }

    private ImageRecipe NewWorkload() =>
        new()
        {
            Seed = ++_images,
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };

    private Task<string[]> WaitForAllAsync(string kind) =>
        administrator.WaitForAsync(kind, IsReady, ready => ready.SequenceEqual(cluster.Nodes.Select(_ => "True")));

    /// <summary>Returns the names and checksums of everything in each node's hosts folder.</summary>
    private Task<string[]> ReadHostsAsync()
    {
        var folder = cluster.HostsFolder;
        var script = $@"[ ! -d {folder} ] || find {folder} -mindepth 1 -print -type f -exec sha256sum {{}} \; | sort";
        return Task.WhenAll(cluster.Nodes.Select(node => RunOnAsync(node, script)));
    }

    private async Task<string> RunOnAsync(string node, string script) =>
        (await cluster.RunAsync(node, script)).OutputOrThrow($"{script} on {node}");
}
