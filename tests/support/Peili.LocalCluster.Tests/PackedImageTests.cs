using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Tests;

public sealed class PackedImageTests : ClusterTest
{
    private const int Unavailable = 69;

    /// <summary>What a node downloads, at most: layers are compressed in the archive.</summary>
    private const long MostBytes = 17_500_000;

    [Fact]
    public async Task The_agents_image_is_small_runs_with_a_read_only_root_and_is_the_same_bytes_when_packed_again()
    {
        await using var cluster = await StartAsync();
        var archive = await PackAsync(Path.Combine(cluster.Directory, "first"));

        // The cache holds only the compressor's output, under the digest of its input. Compressing again takes most of a minute.
        var again = await PackAsync(
            Path.Combine(cluster.Directory, "again"), layerCache: TestScope.IsAll ? cluster.Directory : "", umask: "077");
        var containerd = cluster.Nodes[0].Containerd;

        new FileInfo(archive).Length.ShouldBeLessThan(MostBytes);
        var config = ReadConfig(archive);
        var program = config["Entrypoint"].ShouldNotBeNull()[0]!.ToString();

        await containerd.ImportAsync(archive, Cancellation);
        await using var run = await cluster.Nodes[0].Machine.StartProcessAsync(
            ContainerdInstallation.Find(ContainerdRelease.V1_6).Ctr,
            [
                "--address", containerd.SocketPath, "--namespace", "k8s.io",
                "run", "--rm", "--read-only", "--cgroup", $"/peili-{cluster.Id}-image/run",
                "placeholder.peili.invalid/peili-agent:0.10.0", "run", program,
                "version",
            ],
            cancellationToken: Cancellation);
        var status = await run.Exited.WaitAsync(TimeSpan.FromMinutes(2), Cancellation);

        $"{status} {run.Error}{run.Output}".ShouldStartWith("0 0.10.0");
        (await HashAsync(again)).ShouldBe(await HashAsync(archive));
        config["User"].ShouldNotBeNull().ToString().ShouldBe("0");
        string[] commit = Path.Exists(Checkout.PathOf(".git")) ? ["revision"] : [];
        config["Labels"].ShouldNotBeNull().AsObject().Select(label => label.Key["org.opencontainers.image.".Length..])
            .ShouldBe(["title", "description", "version", "licenses", "source", .. commit], ignoreOrder: true);
    }

    private static async Task<string> PackAsync(string directory, string layerCache = "", string umask = "022")
    {
        var program = new FileInfo(Checkout.PathOf("artifacts", "bin", "peili-agent"));
        Assert.SkipUnless(program is { Exists: true, LinkTarget: null }, $"{program.FullName} is no native program (make programs)");
        var options = new CommandOptions
        {
            Environment = [new("LAYER_CACHE", layerCache), new("REPOSITORY_URL", "https://git.example/team/peili")],
        };
        string[] arguments = ["-c", $"umask {umask} && exec \"$0\" \"$1\"", Checkout.PathOf("scripts", "build", "build-images"), directory];
        var packing = await Command.RunAsync("sh", arguments, "", options, Cancellation);
        Assert.SkipWhen(packing.ExitCode == Unavailable, packing.Error.Trim());
        packing.ExitCode.ShouldBe(0, packing.Output + packing.Error);
        return Path.Combine(directory, "peili-agent.tar");
    }

    private static async Task<string> HashAsync(string file)
    {
        await using var stream = File.OpenRead(file);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(stream, Cancellation));
    }

    /// <summary>The image's configuration, the one blob with an architecture.</summary>
    private static JsonObject ReadConfig(string archive)
    {
        using var file = File.OpenRead(archive);
        using var reader = new TarReader(file);
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.DataStream is { Length: < 10_000 } document && JsonNode.Parse(document) is JsonObject json && json.ContainsKey("architecture"))
            {
                return json["config"]!.AsObject();
            }
        }

        throw new InvalidDataException($"no image configuration in {archive}");
    }
}
