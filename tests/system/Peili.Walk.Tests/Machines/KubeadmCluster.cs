using Peili.LocalCluster.Containerd;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Machines;

/// <summary>
/// A control plane and a worker by kubeadm, with Debian's config.toml. Neither runs containerd 1.7, because Debian's 1.7.24 can lose
/// containers when the remedy restarts it.
/// </summary>
internal sealed class KubeadmCluster(Site site) : MachineCluster(site, ContainerdRelease.V2_1, ContainerdRelease.V1_6)
{
    // The machines have no kernel of their own to verify.
    private const string Preflight = "--ignore-preflight-errors SystemVerification";

    private const string KubeletUnit =
        """
        [Service]
        EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
        ExecStart=/usr/bin/kubelet --config /var/lib/kubelet/config.yaml --kubeconfig /etc/kubernetes/kubelet.conf \
            --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf $KUBELET_KUBEADM_ARGS
        Restart=always
        RestartSec=10

        [Install]
        WantedBy=multi-user.target
        """;

    public override string Flavor => "kubeadm";

    public override bool NeedsRemedy => true;

    protected override int ApiServerPort => 6443;

    // kube-proxy must not resize the connection table of this machine's kernel.
    private string Configuration =>
        $$"""
          apiVersion: kubeadm.k8s.io/v1beta4
          kind: ClusterConfiguration
          kubernetesVersion: {{Version}}
          apiServer: {certSANs: [127.0.0.1]}
          networking: {podSubnet: 10.244.0.0/16}
          ---
          apiVersion: kubeproxy.config.k8s.io/v1alpha1
          kind: KubeProxyConfiguration
          conntrack: {maxPerCore: 0}
          """;

    protected override async Task<string> SetUpAsync()
    {
        await Task.WhenAll(Machines.Select(PrepareAsync));
        var controlPlane = Machines[0];
        controlPlane.Append("/root/kubeadm.yaml", Configuration);
        (await controlPlane.RunAsync($"kubeadm init --config /root/kubeadm.yaml {Preflight}")).OutputOrThrow("kubeadm init");
        var join = (await controlPlane.RunAsync("kubeadm token create --print-join-command")).OutputOrThrow("kubeadm token").Trim();
        (await Machines[1].RunAsync($"{join} {Preflight}")).OutputOrThrow("kubeadm join");
        return controlPlane.Read("/etc/kubernetes/admin.conf");
    }

    private static string PodNetwork(string range) =>
        $$"""
          {
            "cniVersion": "0.4.0",
            "name": "pods",
            "plugins": [{ "type": "ptp", "ipam": { "type": "host-local", "subnet": "{{range}}", "routes": [{ "dst": "0.0.0.0/0" }] } }]
          }
          """;

    private async Task PrepareAsync(DebianMachine node, int index)
    {
        var podRange = $"10.244.{index}.0/24";
        foreach (var other in Machines.Except([node]).Select(other => other.Machine).Append(Gateway))
        {
            await other.ConfigureNetworkAsync([$"route add {podRange} via {node.Machine.Address}"], Site.Cancellation);
        }

        node.Append("/etc/cni/net.d/pods.conflist", PodNetwork(podRange));
        node.Append("/usr/lib/systemd/system/kubelet.service", KubeletUnit);
        node.Install("/usr/bin", MachineFiles.PathOf("kubeadm"), MachineFiles.Kubernetes.Find("kubelet"));
        await node.BootAsync();
        (await node.RunAsync("systemctl enable kubelet")).OutputOrThrow("enabling kubelet");
    }
}
