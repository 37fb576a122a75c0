using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>What a pod can have without a secret stays available in an outage, and opens nothing else. No option lists it.</summary>
public sealed class WithoutSecretTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const string Private = $"{FakeRegistry.PrivatePrefix}app";

    private static readonly Fault s_down = new(Step.Registry, Failure.ConnectionRefused);

    private ClusterNode Asker => Nodes.WithAgent(ContainerdRelease.V2_1);

    [Fact]
    public async Task Account_in_containerds_configuration_opens_its_images_also_from_before_the_agent()
    {
        await Nodes.PrepareAsync();
        var own = Nodes.Internet.Add(new Behavior { Authentication = Authentication.Basic });
        var tenant = Nodes.Internet.Add(Behavior.DockerHub);
        var before = own.Push($"{Private}-before", await Nodes.BuildAsync());
        var later = own.Push(Private, await Nodes.BuildAsync());
        var theirs = tenant.Push(Private, await Nodes.BuildAsync());
        var account = $"""
            [plugins."io.containerd.grpc.v1.cri".registry.configs."{own.Name}".auth]
              username = "{FakeRegistry.Owner.UserName}"
              password = "{FakeRegistry.Owner.Password}"
            """;
        var holder = await Nodes.AddHolderAsync(ContainerdRelease.V1_7, account, node => ShouldPullAsync(node, own, before));
        try
        {
            await ShouldPullAsync(holder, own, later);
            await OutageCluster.HoldAsync(holder, theirs, Asker);
            await WaitUntilOpenAsync(holder, before);
            await WaitUntilOpenAsync(holder, later);
            (own.Fault, tenant.Fault) = (s_down, s_down);

            await ShouldPullAsync(Asker, own, before);
            await ShouldPullAsync(Asker, own, later);
            (await PullAsync(Asker, theirs.ByTag)).Succeeded.ShouldBeFalse();
        }
        finally
        {
            (own.Fault, tenant.Fault) = (null, null);
            await holder.Agent.StopAsync(Cancelled);
        }
    }

    [Fact]
    public async Task Header_in_hosts_toml_opens_its_images()
    {
        await Nodes.PrepareAsync();
        var holder = Nodes.Holders[0];
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = registry.Push(Private, await Nodes.BuildAsync());
        var hosts = $"server = \"{registry.Url}\"\n[header]\nAuthorization = \"Bearer owner\"\n[host]\n";
        await OutageCluster.WriteHostsAsync(holder, registry, hosts);
        await ShouldPullAsync(holder, registry, image);
        await WaitUntilOpenAsync(holder, image);
        registry.Fault = s_down;

        await ShouldPullAsync(Asker, registry, image);

        registry.Fault = null;
        OutageCluster.RemoveHosts(holder, registry);
    }

    [Fact]
    public async Task Import_reaches_a_third_node_after_the_importing_one_has_gone_and_opens_no_other_tag()
    {
        await Nodes.PrepareAsync();
        var (importer, second) = (Nodes.WithAgent(ContainerdRelease.V1_7), Nodes.Holders[1]);
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var pulled = await Nodes.PushHeldAsync(registry, Private, Asker);
        await OutageCluster.WaitForGrantAsync(Asker, pulled, "Credentials");
        registry.Fault = s_down;
        var imported = pulled with { Image = await Nodes.BuildAsync(), Tag = "patched" };
        var archive = Path.Combine(imported.Image.Directory, "archive.tar");
        await imported.Image.WriteOciArchiveAsync(archive, imported.ByTag, Cancelled);
        await importer.Containerd.ImportAsync(archive, Cancelled);
        await OutageCluster.WaitAnnouncedAsync(importer, ReferencesOf(imported), second);
        await WaitUntilOpenAsync(importer, imported);

        await ShouldPullAsync(second, registry, imported);
        await importer.Agent.StopAsync(Cancelled);
        try
        {
            await WaitUntilOpenAsync(second, imported);
            await ShouldPullAsync(Asker, registry, imported);
            (await PullAsync(Asker, pulled.ByTag)).Succeeded.ShouldBeFalse();
        }
        finally
        {
            registry.Fault = null;
            await importer.Agent.StartAsync(importer.Agent.Options, Cancelled);
            await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        }
    }

    private static string[] ReferencesOf(PushedImage image) => [.. image.Image.Blobs.Select(blob => blob.Digest), image.ByTag];

    private async Task WaitUntilOpenAsync(ClusterNode holder, PushedImage image)
    {
        await OutageCluster.WaitAnnouncedAsync(holder, ReferencesOf(image), Asker);
        await OutageCluster.WaitForGrantAsync(Asker, image, "Everybody");
    }
}
