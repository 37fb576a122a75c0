using Peili.LocalCluster.Processes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Containers;

/// <summary>A control plane and a worker by kind 0.32 or newer, whose default image has a containerd that needs no remedy.</summary>
internal sealed class KindCluster(Site site) : DockerCluster(site)
{
    public override string Flavor => "kind";

    public override IReadOnlyList<string> Nodes => [$"{Name}-control-plane", $"{Name}-worker"];

    public override string HostsFolder => "/etc/containerd/certs.d";

    private string Configuration =>
        $$"""
          apiVersion: kind.x-k8s.io/v1alpha4
          kind: Cluster
          nodes:
          - role: control-plane
            extraMounts: [{hostPath: "{{Site.AuthorityFile}}", containerPath: {{AuthorityPath}}, readOnly: true}]
          - role: worker
            extraMounts: [{hostPath: "{{Site.AuthorityFile}}", containerPath: {{AuthorityPath}}, readOnly: true}]
          """;

    protected override async Task<string> SetUpAsync()
    {
        var (configuration, kubeConfig) = (Path.Combine(Site.Folder, "kind.yaml"), Path.Combine(Site.Folder, "kind.kubeconfig"));
        await File.WriteAllTextAsync(configuration, Configuration, Site.Cancellation);
        var options = new CommandOptions { Environment = [new("KIND_EXPERIMENTAL_DOCKER_NETWORK", Name)] };
        string[] arguments = ["create", "cluster", "--name", Name, "--config", configuration, "--kubeconfig", kubeConfig, "--retain"];
        (await Site.RunAsync("kind", arguments, options)).OutputOrThrow("kind create cluster");
        return await File.ReadAllTextAsync(kubeConfig, Site.Cancellation);
    }

    protected override string[] LogArgumentsOf(string node) => ["exec", node, "journalctl", "--no-pager"];
}
