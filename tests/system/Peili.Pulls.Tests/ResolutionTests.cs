using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;

namespace Peili.Pulls.Tests;

/// <summary>The registry's word counts: what a tag means, who may have an image, and why a pull fails. Real pulls of one containerd version.</summary>
public abstract partial class ResolutionTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    private const int MostMilliseconds = 60_000;

    /// <summary>Less than the 20 s that a busy registry gets for one answer.</summary>
    private static readonly TimeSpan MostWithHungRegistry = TimeSpan.FromSeconds(15);

    private static int s_lastPort = 5010;

    /// <summary>Docker Hub as the cluster's nodes see it: a name that nobody has.</summary>
    private const string DockerHub = "docker.io";

    private static readonly NetworkCredential s_credentials = new(RegistryFront.User, RegistryFront.Secret);

    [Fact]
    public async Task The_first_pull_of_a_tag_that_moved_gets_the_new_image()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var old = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.First, old);
        var moved = await MoveAsync(old);

        // An agent that has just started never asked any registry, and the one of a new node has nothing from before.
        await Nodes.Second.Agent.StopAsync(Cancelled);
        await RemoveAgentAsync(Nodes.Third);
        Directory.Delete(Nodes.Third.Agent.StatePath, recursive: true);
        await Nodes.Second.Agent.StartAsync(cancellationToken: Cancelled);
        await Nodes.Third.Agent.StartAsync(cancellationToken: Cancelled);
        await WriteHostsAsync(Nodes.Third, front.Host, $"server = \"http://{front.Host}\"\n\n[host]\n");
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.First, old.Image, Cancelled);
        await PullAsync(Nodes.Second, old.ByTag);
        await PullAsync(Nodes.Third, old.ByTag);

        await ShouldBeAsync(Nodes.Second, old.ByTag, moved);
        await ShouldBeAsync(Nodes.Third, old.ByTag, moved);
    }

    [Fact]
    public async Task Behind_a_cache_with_Docker_Hub_blocked_a_tag_that_moved_is_the_new_image()
    {
        await PrepareAsync();
        await using var cache = await StartFrontAsync();
        foreach (var node in new[] { Nodes.First, Nodes.Second })
        {
            await WriteHostsAsync(node, DockerHub, $"server = \"https://registry-1.docker.io\"\n\n[host.\"http://{cache.Host}\"]\n  capabilities = [\"pull\", \"resolve\"]\n");
        }

        var old = await SmallImageAsync() with { Registry = DockerHub };
        await PullAndAnnounceAsync(Nodes.First, old);
        var moved = await MoveAsync(old);
        await PullAsync(Nodes.Second, old.ByTag);

        await ShouldBeAsync(Nodes.Second, old.ByTag, moved);
    }

    [Fact]
    public async Task A_private_image_of_another_node_is_refused_without_credentials_and_comes_from_that_node_with_them()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var image = await PullPrivateImageAsync(front);

        foreach (var reference in new[] { image.ByTag, image.ByDigest })
        {
            var refused = await Nodes.Second.Containerd.PullAsync(reference, Patience, Cancelled);
            refused.Error.ShouldNotBeNull(reference).ShouldContain("pull access denied", customMessage: reference);
        }

        (await Nodes.Second.Containerd.PullAsync(image.ByDigest, s_credentials, Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());
        (await Nodes.Third.Containerd.PullAsync(image.ByTag, s_credentials, Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());
        front.Requests.Where(request => request.IsBlobDownload).ShouldAllBe(request => request.Client.Equals(Nodes.First.Machine.Address));
    }

    [Fact]
    public async Task A_pull_that_fails_says_why_as_it_does_without_an_agent()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        front.IsPrivate = true;
        using var authority = new CertificateAuthority();
        var (certificate, key) = authority.Issue(identity: null, address: Nodes.Cluster.Upstream.Machine.Address);
        using var unknown = X509Certificate2.CreateFromPem(certificate, key);
        await using var secured = await RegistryFront.StartAsync(Nodes.Cluster, NextPort(), Cancelled, unknown);
        var image = front.At(await SmallImageAsync());
        var wrong = new NetworkCredential(RegistryFront.User, "wrong");
        var digest = image.Image.Root.Digest;
        (string Reference, NetworkCredential? Credentials)[] pulls =
        [
            (image.ByTag, null), (image.ByDigest, null), (image.ByTag, wrong), (image.ByDigest, wrong),
            ($"{front.Host}/test/nothing:v1", s_credentials), ($"{front.Host}/test/nothing@{digest}", s_credentials),
            ($"{secured.Host}/test/app:v1", null), ($"{secured.Host}/test/app@{digest}", null),
            ("nowhere.test/test/app:v1", null), ($"nowhere.test/test/app@{digest}", null),
        ];

        await ShouldFailAsWithoutAgentAsync(pulls);
    }

    /// <summary>A company's registry: its CA, its headers, or a mirror stand in a hosts.toml of its own.</summary>
    [Fact]
    public async Task Behind_hosts_with_settings_of_their_own_a_pull_that_fails_says_why_too()
    {
        await PrepareAsync();
        using var authority = new CertificateAuthority();
        var (certificate, key) = authority.Issue(identity: null, host: Nodes.Cluster.Upstream.Machine.Name);
        using var known = X509Certificate2.CreateFromPem(certificate, key);
        await using var secured = await RegistryFront.StartAsync(Nodes.Cluster, NextPort(), Cancelled, known);
        await using var mirror = await RegistryFront.StartAsync(Nodes.Cluster, NextPort(), Cancelled);
        (secured.IsPrivate, mirror.IsPrivate) = (true, true);
        var file = Path.Combine(Nodes.Cluster.Directory, $"{secured.Host}.pem");
        await File.WriteAllTextAsync(file, authority.Pem, Cancelled);
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await WriteHostsAsync(node, secured.Host, $"server = \"https://{secured.Host}\"\nca = \"{file}\"\n\n[header]\n  x-team = \"a\"\n\n[host]\n");
            await WriteHostsAsync(node, "several.test", $"server = \"https://{secured.Host}\"\nca = \"{file}\"\n\n[host.\"http://{mirror.Host}\"]\n  capabilities = [\"pull\", \"resolve\"]\n");
        }

        var image = secured.At(await SmallImageAsync());
        var several = image with { Registry = "several.test" };
        (await Nodes.First.Containerd.PullAsync(image.ByTag, s_credentials, Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.First, image.Image, Cancelled);
        var before = secured.Requests.Count;
        (await Nodes.Second.Containerd.PullAsync(image.ByDigest, s_credentials, Patience, Cancelled)).Error.ShouldBeNull(Nodes.ReadAgentLogs());
        ShouldBeHeadAndProbes(secured, before, Nodes.Second);

        var wrong = new NetworkCredential(RegistryFront.User, "wrong");
        await ShouldFailAsWithoutAgentAsync(
        [
            (image.ByTag, null), (image.ByDigest, null), (image.ByTag, wrong), ($"{secured.Host}/test/nothing:v1", s_credentials),
            (several.ByTag, null), (several.ByDigest, null),
        ]);
    }

    /// <summary>containerd 2.4 repeats a request to its last host if the connection ends without an answer, but not if it is reset.</summary>
    [Fact]
    public async Task Refused_pull_is_not_repeated()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var image = await PullPrivateImageAsync(front);
        await RemoveAgentAsync(Nodes.Third);

        foreach (var reference in new[] { image.ByTag, image.ByDigest })
        {
            var without = await PullRefusedAsync(Nodes.Third, front, reference);
            var with = await PullRefusedAsync(Nodes.Second, front, reference);

            // A probe comes before each of containerd's own requests.
            with.Length.ShouldBeLessThanOrEqualTo(3 * without.Length, string.Join('\n', with.AsEnumerable()));
        }
    }

    [Fact]
    public async Task With_upstream_on_a_pull_by_digest_costs_it_only_a_few_HEAD_requests()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var image = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.First, image);
        var before = front.Requests.Count;

        await PullAsync(Nodes.Second, image.ByDigest);

        ShouldBeHeadAndProbes(front, before, Nodes.Second);
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public async Task An_overloaded_registrys_images_come_from_the_cluster(int status)
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var image = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.First, image);
        front.AnswerWith(status);

        await PullAsync(Nodes.Second, image.ByTag);
        await PullAsync(Nodes.Third, image.ByDigest);
    }

    [Fact]
    public async Task The_images_of_a_registry_that_refuses_connections_come_from_the_cluster()
    {
        await PrepareAsync();
        var image = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, image);
        await Nodes.Cluster.Upstream.StopAsync();

        await PullAsync(Nodes.Second, image.ByTag);
        await PullAsync(Nodes.Third, image.ByDigest);
    }

    [Fact]
    public async Task The_images_of_a_silent_registry_come_from_the_cluster()
    {
        await PrepareAsync();
        PushedImage[] images = [await SmallImageAsync(), await SmallImageAsync()];
        await PullAndAnnounceAsync(Nodes.First, images[0]);
        await PullAndAnnounceAsync(Nodes.First, images[1]);
        await Nodes.Second.Agent.StopAsync(Cancelled);
        await Nodes.Second.Agent.StartAsync(Impatient(Nodes.Second), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        await Nodes.Cluster.Upstream.Machine.FallSilentAsync(Cancelled);
        try
        {
            var first = await PullAsync(Nodes.Second, images[0].ByTag);
            var second = await PullAsync(Nodes.Second, images[1].ByTag);

            // RegistryHealthTests shows on virtual time that only the first pull waits.
            Report($"pulls with a silent registry: {first.TotalSeconds:0.0} s, then {second.TotalSeconds:0.0} s");
            await ShouldHoldAsync(Nodes.Second, images[0].Image);
            await ShouldHoldAsync(Nodes.Second, images[1].Image);
        }
        finally
        {
            await Nodes.Cluster.Upstream.Machine.SpeakAsync(Cancelled);
        }
    }

    /// <summary>Power is back, the way out is not. No agent knows yet who has what, nor that the registry, which takes connections, never answers: there containerd waits for good.</summary>
    [Fact]
    public async Task All_agents_started_at_once_and_beside_a_hung_registry_a_tag_comes_from_the_neighbour()
    {
        await PrepareAsync();
        await using var front = await StartFrontAsync();
        var image = front.At(await SmallImageAsync());
        await PullAndAnnounceAsync(Nodes.First, image);
        front.IsSilent = true;
        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => node.Agent.StopAsync(Cancelled)));
        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => node.Agent.StartAsync(Impatient(node), Cancelled)));
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);

        var pulls = await Task.WhenAll(PullAsync(Nodes.Second, image.ByTag), PullAsync(Nodes.Third, image.ByTag));

        // 3 s for the registry; the rest is for a busy machine.
        Report($"pulls right after all agents started, with a hung registry: {string.Join(", ", pulls.Select(pull => $"{pull.TotalSeconds:0.0} s"))}");
        pulls.ShouldAllBe(pull => pull < MostWithHungRegistry);
        await ShouldHoldAsync(Nodes.Second, image.Image);
    }

    private static AgentOptions Impatient(ClusterNode node) => node.Agent.Options with { ExtraArguments = ["--silence-timeout", "3s"] };

    /// <summary>An error without what differs between two equal pulls.</summary>
    private static string? Normalize(string? error) => error is null ? null : Volatile().Replace(error, string.Empty);

    [GeneratedRegex(@":\d+->|current time \S+|\bnode\d\b", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Volatile();

    [GeneratedRegex(@"pull access denied|401 Unauthorized|: not found|x509: [\w ]+|lookup \S+", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Cause();

    private async Task ShouldFailAsWithoutAgentAsync((string Reference, NetworkCredential? Credentials)[] pulls)
    {
        await RemoveAgentAsync(Nodes.Third);
        foreach (var (reference, credentials) in pulls)
        {
            var without = await Nodes.Third.Containerd.PullAsync(reference, credentials, Patience, Cancelled);
            var with = await Nodes.Second.Containerd.PullAsync(reference, credentials, Patience, Cancelled);

            with.Error.ShouldNotBeNull(reference);

            // containerd 2 reports the agent's words for a failed connection or login, so only the cause is the same.
            if (Nodes.Second.Containerd.Release == ContainerdRelease.V2_1)
            {
                var cause = Cause().Match(without.Error.ShouldNotBeNull());
                cause.Success.ShouldBeTrue(without.Error);
                with.Error.ShouldContain(cause.Value, customMessage: $"{with.Error}\nwithout an agent: {without.Error}");
                continue;
            }

            Normalize(with.Error).ShouldBe(Normalize(without.Error), reference);
        }
    }

    /// <summary>Pulls without credentials, and returns what the registry was asked for an image.</summary>
    private static async Task<FrontRequest[]> PullRefusedAsync(ClusterNode node, RegistryFront front, string reference)
    {
        var before = front.Requests.Count;
        (await node.Containerd.PullAsync(reference, Patience, Cancelled)).Succeeded.ShouldBeFalse(reference);
        return [.. front.Requests.Skip(before).Where(request => request.Path != "/v2/" && request.Client.Equals(node.Machine.Address))];
    }

    /// <summary>
    /// The request for the name, a probe unless the agent sent that itself, the platform's manifest, and perhaps a grant.
    /// </summary>
    private static void ShouldBeHeadAndProbes(RegistryFront front, int before, ClusterNode node)
    {
        var asked = front.Requests.Skip(before)
            .Where(request => request.Client.Equals(node.Machine.Address) && request.Status != 401 && request.Path != "/v2/").ToArray();
        asked.Length.ShouldBeInRange(1, 4, string.Join('\n', asked.AsEnumerable()));
        asked.ShouldAllBe(request => request.Method == "HEAD");
    }

    /// <summary>Leaves a node as it was before there was an agent.</summary>
    private static async Task RemoveAgentAsync(ClusterNode node)
    {
        await node.Agent.StopAsync(Cancelled);
        var cleanup = await AgentCommand.RunAsync(node, ["cleanup", "--hosts-dir", node.Containerd.HostsDirectory, "--state-path", node.Agent.StatePath], Cancelled);
        cleanup.Status.ShouldBe(0, cleanup.Error);
    }

    private static int NextPort() => Interlocked.Increment(ref s_lastPort);

    /// <summary>Puts another image under the same tag.</summary>
    private async Task<BuiltImage> MoveAsync(PushedImage image)
    {
        var moved = await Nodes.Cluster.BuildAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        await Nodes.Cluster.Upstream.PushAsync(moved, image.Repository, image.Tag, Cancelled);
        return moved;
    }

    private async Task ShouldBeAsync(ClusterNode node, string reference, BuiltImage image) =>
        (await node.Containerd.ReadImageStatusAsync(reference, Cancelled)).ShouldNotBeNull().Digests.ShouldContain(digest => digest.EndsWith(image.Root.Digest, StringComparison.Ordinal), Nodes.ReadAgentLogs());

    /// <summary>An image that its registry gives to nobody without credentials, and that node 1 has by them.</summary>
    private async Task<PushedImage> PullPrivateImageAsync(RegistryFront front)
    {
        front.IsPrivate = true;
        var image = front.At(await SmallImageAsync());
        (await Nodes.First.Containerd.PullAsync(image.ByTag, s_credentials, Patience, Cancelled)).Error.ShouldBeNull();
        await Nodes.Cluster.WaitAnnouncedAsync(Nodes.First, image.Image, Cancelled);
        return image;
    }

    private async Task<RegistryFront> StartFrontAsync()
    {
        var front = await RegistryFront.StartAsync(Nodes.Cluster, NextPort(), Cancelled);
        var hosts = $"server = \"http://{front.Host}\"\n\n[host]\n";
        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => WriteHostsAsync(node, front.Host, hosts)));
        return front;
    }
}
