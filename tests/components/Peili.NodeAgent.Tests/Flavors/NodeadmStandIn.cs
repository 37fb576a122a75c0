using System.Text.Json.Nodes;
using Peili.Containerd.Toml;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Containerd;
using YamlDotNet.RepresentationModel;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>
/// Writes config.toml as an EKS node's boot does. The rules are those of nodeadm/internal/containerd/config.go and
/// nodeadm/internal/api/merge.go in awslabs/amazon-eks-ami. The real containerd migrates the file.
/// </summary>
internal static class NodeadmStandIn
{
    public const string DropIns = "/etc/eks/nodeadm.d";
    public const string Config = "/etc/containerd/config.toml";
    public const string SandboxImage = "localhost/kubernetes/pause:latest";

    /// <summary>Holds the merged TOML of all NodeConfigs during a boot.</summary>
    private const string Merged = "/run/merged.toml";

    private const string Template2 = $"""
        version = 2
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{SandboxImage}"
        registry.config_path = "/etc/containerd/certs.d:/etc/docker/certs.d"
        containerd.discard_unpacked_layers = true
        containerd.runtimes.runc.runtime_type = "io.containerd.runc.v2"
        containerd.runtimes.runc.options.SystemdCgroup = true
        """;

    private const string Template3 = $"""
        version = 3
        [plugins."io.containerd.cri.v1.images"]
        discard_unpacked_layers = true
        pinned_images.sandbox = "{SandboxImage}"
        registry.config_path = "/etc/containerd/certs.d:/etc/docker/certs.d"
        [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
        runtime_type = "io.containerd.runc.v2"
        options.SystemdCgroup = true
        """;

    /// <param name="host">The node.</param>
    /// <param name="userData">spec.containerd.config of its user data.</param>
    public static async Task BootAsync(GoldenHost host, string userData)
    {
        host.Write(Merged, userData);
        foreach (var file in Directory.CreateDirectory(host.Root.At(DropIns)).GetFiles().OrderBy(file => file.Name, StringComparer.Ordinal))
        {
            var yaml = new YamlStream();
            yaml.Load(new StringReader(await File.ReadAllTextAsync(file.FullName)));
            PlatformStandIns.Merge(host, Merged, yaml.Documents[0].RootNode["spec"]["containerd"]["config"].ToString());
        }

        var wanted = host.Read(Merged);
        var cache = new JsonObject { ["spec"] = new JsonObject { ["containerd"] = new JsonObject { ["config"] = wanted } } };
        host.Write("/run/eks/nodeadm/config.json", cache.ToJsonString());

        var isContainerd2 = host.Release is { Major: >= 2 };
        var hasNewNames = wanted.Contains("io.containerd.cri.v1.images", StringComparison.Ordinal)
            || wanted.Contains("io.containerd.cri.v1.runtime", StringComparison.Ordinal);
        (hasNewNames && !isContainerd2).ShouldBeFalse("nodeadm refuses these names for containerd 1");
        var takesTemplate3 = isContainerd2 && (wanted.Length == 0 || hasNewNames);
        host.Write(Config, takesTemplate3 ? Template3 : Template2);
        PlatformStandIns.Merge(host, Config, wanted);
        if (isContainerd2 && !takesTemplate3)
        {
            await MigrateAsync(host);
        }
    }

    /// <summary>Returns the output of <c>containerd config COMMAND</c> for the node's file.</summary>
    public static async Task<string> RunContainerdAsync(GoldenHost host, string command)
    {
        var program = ContainerdProcess.FindProgram("containerd", "2.1");
        Assert.SkipWhen(program is null, "containerd 2.1 is not installed");
        string[] arguments = ["--config", host.Root.At(Config), "config", command];
        return (await Command.RunAsync(program, arguments, "", TestContext.Current.CancellationToken)).OutputOrThrow("containerd config");
    }

    /// <summary>containerd 2.2 keeps the number of unpacks. 2.1 does not know it, so it is put back.</summary>
    private static async Task MigrateAsync(GoldenHost host)
    {
        TomlStep[] path = ["plugins", "io.containerd.transfer.v1.local", "max_concurrent_unpacks"];
        var migrated = TomlDocument.Parse(await RunContainerdAsync(host, "migrate"));
        if (TomlDocument.Parse(host.Read(Config)).Find(path) is { } unpacks)
        {
            migrated.Set(path, unpacks);
        }

        host.Write(Config, migrated.ToString());
    }
}
