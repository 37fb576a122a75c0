using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Machines;

/// <summary>One node by minikube's driver "none". containerd has the settings of minikube's node images that matter to Peili.</summary>
internal sealed class MinikubeCluster(Site site) : MachineCluster(site, ContainerdRelease.V2_1)
{
    private const string ContainerdSettings =
        """
          [plugins."io.containerd.grpc.v1.cri".containerd]
            discard_unpacked_layers = true
          [plugins."io.containerd.grpc.v1.cri".registry]
            config_path = "/etc/containerd/certs.d"
        """;

    // minikube requires crictl, which neither Debian nor conda-forge has. This stand-in lists no images and no containers.
    private const string CrictlStandIn =
        """
        #!/bin/sh
        case $* in
            *images* | *info*) echo '{}' ;;
        esac
        """;

    public override string Flavor => "minikube";

    public override bool NeedsRemedy => false;

    protected override int ApiServerPort => 8443;

    private DebianMachine Node => Machines[0];

    public override async Task RebootAsync(string node)
    {
        await base.RebootAsync(node);
        await StartMinikubeAsync();
    }

    protected override async Task<string> SetUpAsync()
    {
        Node.Append("/etc/containerd/config.toml", ContainerdSettings);
        Node.Append($"{HostsFolder}/docker.io/hosts.toml", "server = \"https://registry-1.docker.io\"");
        File.SetUnixFileMode(Node.Append("/usr/bin/crictl", CrictlStandIn), UnixFileMode.UserRead | UnixFileMode.UserExecute);

        // minikube's update check cannot be switched off.
        Node.Append("/etc/hosts", "127.0.0.1 storage.googleapis.com metadata.google.internal");
        Node.Install("/usr/bin", MachineFiles.PathOf("minikube"));
        Node.Install(
            $"/root/.minikube/cache/{ImageRecipe.OwnPlatform}/{Version}",
            MachineFiles.PathOf("kubeadm"),
            MachineFiles.Kubernetes.Find("kubelet"),
            MachineFiles.Kubernetes.Find("kubectl"));
        await Node.BootAsync();
        await StartMinikubeAsync();
        return Node.Read("/root/.kube/config");
    }

    private async Task StartMinikubeAsync()
    {
        var command = $"minikube start --driver none --container-runtime containerd --cni bridge --kubernetes-version {Version}"
            + " --preload=false --cache-images=false --install-addons=false --embed-certs";
        (await Node.RunAsync($"MINIKUBE_WANTUPDATENOTIFICATION=false {command}")).OutputOrThrow("minikube start");
    }
}
