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
        Skip(Site.WhyNot ?? Administrator.WhyNot);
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
                Skip(MachineFiles.WhyNot);
                return site => new KubeadmCluster(site);
            case "minikube":
                Skip(MachineFiles.WhyNot);
                return site => new MinikubeCluster(site);
            case "k3s":
                Skip(DockerCluster.WhyNot("docker"));
                return site => new K3sCluster(site);
            case "kind":
                Skip(DockerCluster.WhyNot("docker", "kind"));
                return site => new KindCluster(site);
            default:
                throw new ArgumentException($"{Variable} names \"{name}\", but knows only kubeadm, minikube, k3s and kind", nameof(name));
        }
    }

    private static void Skip(string? reason) => Assert.SkipWhen(reason is not null, reason ?? "");
}
