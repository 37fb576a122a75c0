using Peili.Walk.Tests.Containers;
using Peili.Walk.Tests.Machines;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests;

/// <summary>Runs <see cref="UserWalk"/> on each cluster that PEILI_WALK names. Defaults to those that need no internet.</summary>
public sealed class WalkTests
{
    private const string Variable = "PEILI_WALK";

    public static TheoryData<string> Clusters =>
        [.. (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } named ? named : "kubeadm,minikube").Split(',')];

    [Theory]
    [MemberData(nameof(Clusters))]
    public async Task Peili_installs_survives_an_outage_and_a_reboot_and_uninstalls(string name)
    {
        var create = Select(name);
        SkipIfUnavailable(Site.WhyNot ?? Administrator.WhyNot);
        await using var site = await Site.StartAsync(name);
        await using var cluster = create(site);
        try
        {
            var administrator = await Administrator.CreateAsync(site, await cluster.StartAsync());
            await new UserWalk(site, cluster, administrator).RunAsync();
        }
        finally
        {
            foreach (var node in cluster.Nodes)
            {
                var logs = await cluster.ReadLogsAsync(node);
                await File.WriteAllTextAsync(Path.Combine(site.LogFolder, $"{node}.txt"), logs, Site.Cancellation);
            }
        }
    }

    private static Func<Site, IWalkCluster> Select(string name)
    {
        switch (name)
        {
            case "kubeadm":
                SkipIfUnavailable(MachineFiles.WhyNot);
                return site => new KubeadmCluster(site);
            case "minikube":
                SkipIfUnavailable(MachineFiles.WhyNot);
                return site => new MinikubeCluster(site);
            case "k3s":
                SkipIfUnavailable(DockerCluster.WhyNot("docker"));
                return site => new K3sCluster(site);
            case "kind":
                SkipIfUnavailable(DockerCluster.WhyNot("docker", "kind"));
                return site => new KindCluster(site);
            default:
                throw new ArgumentException($"{Variable} names \"{name}\", but knows only kubeadm, minikube, k3s and kind", nameof(name));
        }
    }

    /// <summary>Skips with the reason why this machine cannot run the cluster; null means that it can.</summary>
    private static void SkipIfUnavailable(string? reason) => Assert.SkipWhen(reason is not null, reason ?? "");
}
