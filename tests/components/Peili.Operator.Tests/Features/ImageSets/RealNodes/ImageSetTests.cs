using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>The life of ImageSets on three real nodes and a fourth that joins: kubelets pull, and the bytes come from other nodes.</summary>
[Collection(typeof(LifeCluster))]
public sealed class ImageSetTests(SharedRealCluster shared, ITestOutputHelper output)
{
    private const string Namespace = "peili-system";

    private const string Content = "/var/lib/containerd/io.containerd.content.v1.content";

    /// <summary>Puts a folder on a disk of its own that has room for a megabyte more.</summary>
    private const string FillDisk = """
        disk=$(mktemp -d)
        mount -t tmpfs -o size=$(($(du -sk "$0" | cut -f1) + 1000))k tmpfs "$disk"
        cp -a "$0/." "$disk/"
        mount --bind "$disk" "$0"
        umount "$disk"
        rmdir "$disk"
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Images_are_on_every_node_before_pods_and_stay_there_whatever_fails()
    {
        var cluster = await shared.GetSettledAsync();
        PushedImage[] images = [await PublishAsync(cluster, "team/one", 60_000_000), await PublishAsync(cluster, "team/two", 20_000_000)];
        await cluster.Machines.Upstream.ForgetRequestsAsync(Cancellation);
        var start = Stopwatch.GetTimestamp();
        await ApplyAsync(cluster, "base", new JsonObject { ["images"] = Names(images), ["startupWait"] = "5m" });
        await IsReadyAsync(cluster, "base");
        var size = images.Sum(image => image.Image.AllBlobs().Sum(blob => blob.Size));
        var sent = await SentAsync(cluster);
        output.WriteLine($"three nodes have both images after {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s; upstream sent {(double)sent / size:0.000} times their size");
        output.WriteLine(await cluster.KubectlAsync("get", "imageset"));
        ((double)sent / size).ShouldBeLessThanOrEqualTo(1.05, sent > size * 1.05 ? await cluster.DescribeAsync() : "");

        await JoinAsync(cluster, images[0]);
        (await SentAsync(cluster) - sent).ShouldBeLessThan(size / 20, "the fourth node gets everything from the others");

        await LoseAsync(cluster);
        await MoveAsync(cluster);
        await FailAsync(cluster, images[0]);
        await cluster.KubectlAsync("delete", "imageset", "--all");
        await RealCluster.IsTrueAsync(async () => (await cluster.KubectlAsync("get", "pods", "-n", Namespace, "-l", "peili.dev/imageset", "-o", "name")).Length == 0, "the pods go");
        foreach (var node in cluster.Nodes)
        {
            (await HasAsync(node, images[0])).ShouldBeTrue($"{node.Name} keeps its images");
        }
    }

    /// <summary>A pod that never pulls waits for a node that is still to come.</summary>
    private static async Task JoinAsync(RealCluster cluster, PushedImage image)
    {
        var architecture = await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={.items[0].status.nodeInfo.architecture}");
        var pod = $$$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "first", "namespace": "{{{Namespace}}}"}, "spec": {
              "restartPolicy": "Never", "nodeSelector": {"joins": "late"}, "automountServiceAccountToken": false,
              "containers": [{"name": "first", "image": "{{{image.ByTag}}}", "imagePullPolicy": "Never", "command": ["/program/exit"], "volumeMounts": [{"name": "program", "mountPath": "/program"}]}],
              "volumes": [{"name": "program", "configMap": {"name": "peili-pull", "defaultMode": 365, "items": [{"key": "{{{architecture}}}", "path": "exit"}]}}]}}
            """;
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], pod, Cancellation)).OutputOrThrow("kubectl apply");
        await cluster.Kubernetes.AddNodeAsync(
            new KubernetesNodeOptions { Labels = new Dictionary<string, string> { ["joins"] = "late" }, Taints = ["peili.dev/agent-not-ready=:NoSchedule"] }, Cancellation);
        await RealCluster.IsTrueAsync(async () => await cluster.KubectlAsync("get", "pod", "-n", Namespace, "first", "-o", "jsonpath={.status.phase}") == "Succeeded", "the first pod of the new node has its image");
        (await cluster.KubectlAsync("get", "events", "-n", Namespace, "--field-selector", "involvedObject.name=first,reason=ErrImageNeverPull", "-o", "name")).ShouldBeEmpty();
        await IsReadyAsync(cluster, "base");
    }

    /// <summary>Kubelets remove an image from all nodes but one, and then the registry deletes it.</summary>
    private async Task LoseAsync(RealCluster cluster)
    {
        var image = await PublishAsync(cluster, "team/kept", 5_000_000);
        await ApplyAsync(cluster, "kept", new JsonObject { ["images"] = Names(image), ["copies"] = 3 });
        await IsReadyAsync(cluster, "kept");
        foreach (var isDeleted in new[] { false, true })
        {
            if (isDeleted)
            {
                await cluster.Machines.Upstream.DeleteAsync(image, Cancellation);
            }

            var start = Stopwatch.GetTimestamp();
            foreach (var node in (await HoldersAsync(cluster, image)).Skip(1))
            {
                await RemoveAsync(node, image);
            }

            await RealCluster.IsTrueAsync(async () => (await HoldersAsync(cluster, image)).Length == 3, $"three nodes have it again, deleted: {isDeleted}");
            output.WriteLine($"three copies again after {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s{(isDeleted ? ", without the registry" : "")}");
        }

        (await StatusAsync(cluster, "kept")).Images[0].DeletedAt.ShouldNotBeNull();
    }

    /// <summary>A tag moves to an index that has nothing for the nodes' platform.</summary>
    private async Task MoveAsync(RealCluster cluster)
    {
        var working = await PublishAsync(cluster, "team/moving", 100_000);
        await ApplyAsync(cluster, "moving", new JsonObject { ["images"] = Names(working) });
        await IsReadyAsync(cluster, "moving");
        var foreign = ImageRecipe.OneLayer(seed: 38, 100_000) with { Platforms = ["linux/s390x", "linux/ppc64le"] };
        await cluster.Machines.PublishAsync(foreign, "team/moving", "v1", Cancellation);

        // An old time of the last check makes the next one due. A pull that finishes late overwrites it.
        const string Backdate = """[{"op": "add", "path": "/status/images/0/checkedAt", "value": "2000-01-01T00:00:00Z"}]""";
        ImageSetStatus status = new();
        await RealCluster.IsTrueAsync(
            async () =>
            {
                status = await StatusAsync(cluster, "moving");
                if (status is { Images: [{ Reason.Length: 0, CheckedAt.Year: > 2000 }], Nodes.Pulling: 0 })
                {
                    await cluster.KubectlAsync("patch", "imageset", "moving", "--subresource=status", "--type=json", "-p", Backdate);
                }

                return status is { Images: [{ Reason.Length: > 0 }], Nodes.Pulling: 0 };
            },
            "the check fails");

        output.WriteLine(status.Images[0].Message);
        status.Images[0].Message.ShouldMatch("no match for platform|no image for linux/");
        (status.Images[0].Digest, status.Images[0].DeletedAt).ShouldBe((working.Image.Root.Digest, null));
        status.Images[0].Nodes.ShouldBe(cluster.Nodes.Count);
        await RealCluster.IsTrueAsync(
            async () => (await HoldersAsync(cluster, working)).Length == cluster.Nodes.Count, "every node has the working image");
        await cluster.KubectlAsync("delete", "imageset", "moving");
    }

    /// <summary>Wrong credentials, a missing tag and a full disk are named, and the other image arrives.</summary>
    private async Task FailAsync(RealCluster cluster, PushedImage good)
    {
        const string Secret = "registry-login";
        var secret = await PublishAsync(cluster, $"{UpstreamRegistry.PrivateRepositories}app", 1_000_000);
        var large = await PublishAsync(cluster, "team/large", 8_000_000);
        await LogInAsync("wrong");
        var full = cluster.Nodes[^1];
        (await full.Machine.RunAsync("sh", ["-ec", FillDisk, Content], Cancellation)).OutputOrThrow("sh");

        // A running container keeps the mounts that it started with, and the agent must see which layers arrive on the new disk.
        string[] agent = ["-n", Namespace, "-l", "app.kubernetes.io/name=peili-agent", $"--field-selector=spec.nodeName={full.Name}"];
        await cluster.KubectlAsync(["delete", "pods", .. agent]);
        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync(["get", "pods", .. agent, "-o", "jsonpath={..containerStatuses[*].ready}"]) == "true",
            "the node has a new agent");
        var start = Stopwatch.GetTimestamp();
        var missing = $"{UpstreamRegistry.Host}/team/one:missing";
        await ApplyAsync(cluster, "failing", new JsonObject { ["images"] = new JsonArray(good.ByTag, secret.ByTag, missing, large.ByTag), ["imagePullSecrets"] = new JsonArray(new JsonObject { ["name"] = Secret }) });
        ImageSetStatus status = new();
        await RealCluster.IsTrueAsync(async () => (status = await StatusAsync(cluster, "failing")).Images is [_, { Reason.Length: > 0 }, { Reason.Length: > 0 }, { Nodes: 3, Reason.Length: > 0 }], "every failure is named");
        output.WriteLine($"every failure is named after {Stopwatch.GetElapsedTime(start).TotalSeconds:0} s:");
        foreach (var image in status.Images)
        {
            output.WriteLine($"{image.Name}: {image.Nodes} nodes; {image.Reason} {image.Message}");
        }

        (status.Images[0].Nodes, status.Images[0].Reason).ShouldBe((4, ""));
        status.Images[1].Message.ShouldMatch("401|[Aa]uthoriz");
        status.Images[2].Message.ShouldContain("not found");
        status.Images[3].Message.ShouldStartWith($"{full.Name}: ");
        status.Images[3].Message.ShouldContain("no space left on device");

        (await full.Machine.RunAsync("mount", ["-o", "remount,size=1g", Content], Cancellation)).OutputOrThrow("mount");
        await LogInAsync("secret");
        await RealCluster.IsTrueAsync(async () => (await StatusAsync(cluster, "failing")).Images is [_, { Nodes: 4, Reason: "" }, { Nodes: 0 }, { Nodes: 4, Reason: "" }], "what can be pulled now is");

        async Task LogInAsync(string password)
        {
            await cluster.KubectlAsync("delete", "secret", "-n", Namespace, Secret, "--ignore-not-found");
            await cluster.KubectlAsync("create", "secret", "docker-registry", "-n", Namespace, Secret, $"--docker-server={UpstreamRegistry.Host}", "--docker-username=node", $"--docker-password={password}");
        }
    }

    private static Task<PushedImage> PublishAsync(RealCluster cluster, string repository, long size) =>
        cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed: repository.Sum(character => character), size), repository, "v1", Cancellation);

    private static JsonArray Names(params IEnumerable<PushedImage> images) => new([.. images.Select(image => JsonValue.Create(image.ByTag))]);

    private static async Task ApplyAsync(RealCluster cluster, string name, JsonObject spec) => (await cluster.Kubernetes.KubectlAsync(
        ["apply", "-f", "-"],
        new JsonObject { ["apiVersion"] = "peili.dev/v1alpha1", ["kind"] = "ImageSet", ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = spec }.ToJsonString(),
        Cancellation)).OutputOrThrow("kubectl apply");

    private static async Task IsReadyAsync(RealCluster cluster, string name)
    {
        var waited = await cluster.Kubernetes.KubectlAsync(["wait", "--for=condition=Ready", $"imageset/{name}", "--timeout=300s"], Cancellation);
        waited.ExitCode.ShouldBe(0, waited.ExitCode == 0 ? "" : $"{await cluster.KubectlAsync("get", "imageset", "-o", "yaml")}\n{await cluster.DescribeAsync()}");
        await RealCluster.IsTrueAsync(async () => (await StatusAsync(cluster, name)).Nodes is { Wanted: > 0 } nodes && nodes.Ready == nodes.Wanted, $"every node has the images of {name}");
    }

    private static async Task<ImageSetStatus> StatusAsync(RealCluster cluster, string name) =>
        JsonSerializer.Deserialize(await cluster.KubectlAsync("get", "imageset", name, "-o", "json"), CrdJson.Default.ImageSet)?.Status ?? new ImageSetStatus();

    private static async Task<long> SentAsync(RealCluster cluster) => (await cluster.Machines.Upstream.ReadRequestsAsync(Cancellation)).Sum(request => request.BodyBytes);

    private static async Task<KubernetesNode[]> HoldersAsync(RealCluster cluster, PushedImage image)
    {
        var has = await Task.WhenAll(cluster.Nodes.Select(node => HasAsync(node, image)));
        return [.. cluster.Nodes.Where((_, index) => has[index])];
    }

    private static async Task<bool> HasAsync(KubernetesNode node, PushedImage image) => (await NamesOnAsync(node, image)).Contains(image.ByTag);

    /// <summary>Removes an image as the kubelet does: under all of its names.</summary>
    private static async Task RemoveAsync(KubernetesNode node, PushedImage image) =>
        (await node.Containerd.RunCtrAsync(["images", "rm", "--sync", .. await NamesOnAsync(node, image)], Cancellation)).OutputOrThrow("ctr images rm");

    private static async Task<string[]> NamesOnAsync(KubernetesNode node, PushedImage image) =>
        [.. (await node.Containerd.RunCtrAsync(["images", "ls"], Cancellation)).OutputOrThrow("ctr images ls").Split('\n')
            .Where(line => line.Contains(image.Image.Root.Digest, StringComparison.Ordinal)).Select(line => line.Split(' ')[0])];
}
