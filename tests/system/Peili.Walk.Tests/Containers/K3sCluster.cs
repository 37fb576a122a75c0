using System.Security.Cryptography;
using Peili.LocalCluster;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Containers;

/// <summary>A server and an agent of the real k3s.</summary>
internal sealed class K3sCluster(Site site) : DockerCluster(site)
{
    private const string Image = "docker.io/rancher/k3s:v1.34.3-k3s1";
    private const string AddOns = "local-storage,metrics-server,servicelb,traefik";
    private const string KubeConfigFile = "/etc/rancher/k3s/k3s.yaml";

    private readonly string _token = RandomNumberGenerator.GetHexString(64);

    public override string Flavor => "k3s";

    public override IReadOnlyList<string> Nodes => [Server, $"{Name}-agent"];

    public override string HostsFolder => "/var/lib/rancher/k3s/agent/etc/containerd/certs.d";

    private string Server => $"{Name}-server";

    protected override async Task<string> SetUpAsync()
    {
        await StartNodeAsync(Server, "--publish=127.0.0.1::6443", Image, "server", $"--disable={AddOns}");
        await StartNodeAsync(Nodes[1], Image, "agent", $"--server=https://{Server}:6443");
        var kubeConfig = "";
        var poll = new Poll(Site.Deadline, TimeSpan.FromSeconds(1));
        await poll.UntilAsync(TryReadAsync, () => $"k3s writes {KubeConfigFile}", Site.Cancellation);
        return KubeConfig.WithServer(kubeConfig, await DockerAsync("port", Server, "6443"));

        async Task<bool> TryReadAsync()
        {
            kubeConfig = (await Site.RunQuietlyAsync("docker", ["exec", Server, "cat", KubeConfigFile])).Output;
            return kubeConfig.Length > 0;
        }
    }

    protected override string[] LogArgumentsOf(string node) => ["logs", node];

    private Task<string> StartNodeAsync(string node, params string[] arguments) =>
        DockerAsync(
        [
            "run", "--detach", "--privileged", $"--name={node}", $"--hostname={node}", $"--network={Name}",
            "--tmpfs=/run", "--tmpfs=/var/run", $"--env=K3S_TOKEN={_token}", $"--volume={Site.AuthorityFile}:{AuthorityPath}:ro",
            .. arguments,
        ]);
}
