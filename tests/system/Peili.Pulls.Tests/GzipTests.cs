using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests;

/// <summary>Check says that gzip is slow exactly when containerd runs no program for it. A script that leaves a trace and runs gzip stands in for the program.</summary>
public sealed class GzipTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(ContainerdRelease.V1_6)]
    [InlineData(ContainerdRelease.V1_7)]
    [InlineData(ContainerdRelease.V2_1)]
    public async Task Check_agrees_with_what_containerd_runs(ContainerdRelease release)
    {
        Assert.SkipWhen(Cluster.WhyNot(release) is not null, Cluster.WhyNot(release) ?? "");
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, Cancelled);
        var image = await cluster.PublishAsync(new ImageRecipe { Seed = 1 }, "team/app", "v1", Cancelled);
        (string Program, bool IsExecutable, string Switch, bool IsRun)[] cases =
        [
            ("unpigz", true, "yes", true), ("unpigz", true, "T", false), ("unpigz", false, "", false), ("pigz", true, "", false),
            ("igzip", true, "1", release == ContainerdRelease.V2_1),
        ];
        foreach (var given in cases)
        {
            var folder = Directory.CreateDirectory(Path.Combine(cluster.Directory, $"bin{cluster.Nodes.Count}")).FullName;
            File.CreateSymbolicLink($"{folder}/runc", "/bin/false");
            await File.WriteAllTextAsync($"{folder}/{given.Program}", $"#!/bin/sh\n: >{folder}/ran\nexec /bin/gzip \"$@\"\n", Cancelled);
            File.SetUnixFileMode($"{folder}/{given.Program}", UnixFileMode.UserRead | (given.IsExecutable ? UnixFileMode.UserExecute : UnixFileMode.None));
            var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["PATH"] = $"/nowhere::{folder}/", ["CONTAINERD_DISABLE_PIGZ"] = given.Switch };
            var node = await cluster.AddNodeAsync(new NodeOptions { Containerd = release, Settings = new ContainerdSettings { Environment = environment } }, Cancelled);

            (await node.Containerd.PullAsync(image.ByTag, cancellationToken: Cancelled)).Error.ShouldBeNull();
            var check = await AgentCommand.RunAsync(node, ["check", "--flavor", "kubeadm", "--containerd-socket", node.Containerd.SocketPath], Cancelled);

            File.Exists($"{folder}/ran").ShouldBe(given.IsRun, given.ToString());
            check.Output.Contains("SlowGzip", StringComparison.Ordinal).ShouldBe(!given.IsRun, $"{given}\n{check.Output}{check.Error}");
        }
    }
}
