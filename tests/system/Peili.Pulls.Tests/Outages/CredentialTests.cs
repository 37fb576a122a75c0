using System.Net;
using System.Text;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>The registry is asked with the pull's credentials, and on containerd's way.</summary>
public sealed class CredentialTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const string Private = $"{FakeRegistry.PrivatePrefix}app";

    private static readonly Situation s_owner = new() { Behavior = Behavior.DockerHub, Access = Access.PrivateWithSecret };

    [Fact]
    public Task Nodes_serve_behind_the_login_behind_a_refusing_cache_and_from_the_first_second() => CompareAsync(
    [
        s_owner with { Fault = new(Step.Manifest, Failure.Status429) },
        s_owner with { Fault = new(Step.Manifest, Failure.Status503), Behavior = new() { Authentication = Authentication.Basic } },
        s_owner with { Fault = new(Step.Manifest, Failure.Status503), Access = Access.PrivateWithRevokedSecret },
        new() { Fault = new(Step.Registry, Failure.Status503), Mirror = Mirror.Refusing },
        new() { Fault = new(Step.Registry, Failure.ConnectionRefused), History = History.PulledBefore },
    ]);

    [Fact]
    public Task Registry_that_refuses_the_manifest_of_the_platform_decides() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = registry.Push(Private, await Nodes.BuildAsync(withIndex: true));
        await OutageCluster.HoldAsync(Nodes.Holders[0], image, node);
        registry.VulnerableManifest = image.Image.Platforms.Single(built => built.Platform == ImageRecipe.OwnPlatform).Manifest.Digest;

        var pull = await PullAsync(node, image.ByTag, FakeRegistry.Owner);

        pull.Error.ShouldNotBeNull(OutageCluster.Describe(node, registry)).ShouldContain("412");
    });

    [Fact]
    public Task Digest_is_resolved_only_under_a_name_that_a_holder_has_it_from() => OnEachReleaseAsync(async node =>
    {
        var (registry, closed) = (Nodes.Internet.Add(Behavior.DockerHub), Nodes.Internet.Add(new Behavior()));
        var image = await Nodes.PushHeldAsync(registry, Private, node);
        closed.Fault = new Fault(Step.Registry, Failure.ConnectionRefused);

        var pull = await PullAsync(node, $"{closed.Name}/{Private}@{image.Image.Root.Digest}");

        pull.Succeeded.ShouldBeFalse(OutageCluster.Describe(node, closed));
        closed.Fault = null;
    });

    [Fact]
    public Task Mirror_for_digests_is_asked_first_and_a_dead_mirror_is_passed() => OnEachReleaseAsync(async node =>
    {
        var (registry, mirror) = (Nodes.Internet.Add(new Behavior()), Nodes.Internet.Add(new Behavior()));
        var pinned = await Nodes.PushHeldAsync(registry, "team/app", node);
        mirror.Push(pinned.Repository, pinned.Image);
        var hosts = $"server = \"{registry.Url}\"\n[host.\"{mirror.Url}\"]\ncapabilities = [\"pull\"]\n";
        await OutageCluster.WriteHostsAsync(node, registry, hosts);
        var (other, dead) = (Nodes.Internet.Add(new Behavior()), Nodes.Internet.Add(new Behavior()));
        var tagged = await Nodes.PushHeldAsync(other, "team/app", node);
        dead.Fault = new Fault(Step.Registry, Failure.RequestReset);
        await OutageCluster.WriteHostsAsync(node, other, $"server = \"{other.Url}\"\n[host.\"{dead.Url}\"]\n");

        (await PullAsync(node, pinned.ByDigest)).Error.ShouldBeNull();
        await ShouldPullAsync(node, other, tagged);

        registry.Requests.ShouldNotContain(request => request.Client.Equals(node.Machine.Address));
        mirror.Requests.ShouldContain(request => request.Reference == pinned.Image.Root.Digest);
        dead.Fault = null;
        OutageCluster.RemoveHosts(node, registry);
        OutageCluster.RemoveHosts(node, other);
    });

    /// <summary>Three pulls start together, and one follows. Each further minute that they take allows one more.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Wrong_password_costs_one_more_pull_of_failed_logins_and_is_reported_as_such(bool isHeld) => OnEachReleaseAsync(async node =>
    {
        const int Pulls = 4;
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = isHeld ? await Nodes.PushHeldAsync(registry, Private, node) : registry.Push(Private, await Nodes.BuildAsync());
        var wrong = new NetworkCredential(FakeRegistry.Owner.UserName, "wrong");
        await PullAsync(Nodes.Control(node.Containerd.Release), image.ByTag, wrong);
        var ofOnePull = registry.FailedLogins;
        var elapsed = TimeSpan.Zero;

        var references = Enumerable.Range(0, Pulls).Select(number => number % 2 == 0 ? image.ByTag : image.ByDigest).ToList();
        var pulls = await Task.WhenAll(references.Skip(1).Select(reference => PullAsync(node, reference, wrong)));
        foreach (var pull in pulls.Append(await PullAsync(node, references[0], wrong)))
        {
            elapsed += pull.Elapsed;
            pull.Error.ShouldNotBeNull().ShouldMatch("401|pull access denied");
        }

        var allowed = ofOnePull * (1 + Pulls + 1 + (int)elapsed.TotalMinutes);
        registry.FailedLogins.ShouldBeInRange(1, allowed, OutageCluster.Describe(node, registry));
    });

    [Fact]
    public async Task Password_reaches_no_log_page_or_file()
    {
        await OnEachReleaseAsync(async node =>
        {
            var registry = Nodes.Internet.Add(Behavior.DockerHub);
            var image = await Nodes.PushHeldAsync(registry, Private, node);
            await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);
            await PullAsync(node, image.ByTag, FakeRegistry.Stranger);
            registry.Fault = new Fault(Step.Token, Failure.Status503);
            await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);
            registry.Fault = null;
        });

        string[] secrets = [.. new[] { FakeRegistry.Owner, FakeRegistry.Stranger }.SelectMany(SpellingsOf)];
        foreach (var node in Nodes.Holders.Concat(OutageCluster.Releases.Select(Nodes.WithAgent)))
        {
            foreach (var (place, text) in await ReadEverythingAsync(node))
            {
                secrets.Where(secret => text.Contains(secret, StringComparison.Ordinal)).ShouldBeEmpty($"{place} of {node.Name}");
            }
        }
    }

    /// <summary>With the default silence timeout. Each answer comes later than 0.3.0 waited for it.</summary>
    [Fact]
    public async Task Slow_registry_is_not_down_and_a_listed_one_sees_each_pull()
    {
        await Nodes.PrepareAsync(Nodes.Policy ?? Policy.Default);
        var listed = Nodes.Internet.Add(new Behavior());
        await Nodes.RestartAsync("--report-pulls", listed.Name);

        await OnEachReleaseAsIsAsync(async node =>
        {
            var slow = Nodes.Internet.Add(new Behavior { Authentication = Authentication.Basic });
            var secret = await Nodes.PushHeldAsync(slow, Private, node);
            var old = await Nodes.PushHeldAsync(slow, "team/app", node);
            var moved = slow.Push(old.Repository, (await Nodes.PushHeldAsync(slow, "team/next", node)).Image);
            var reported = await Nodes.PushHeldAsync(listed, $"team/{node.Name}", node);
            slow.Delay = TimeSpan.FromSeconds(3.5);

            var refused = PullAsync(node, secret.ByDigest);
            await Task.WhenAll(refused, ShouldPullAsync(node, slow, moved), ShouldPullAsync(node, listed, reported));

            (await refused).Succeeded.ShouldBeFalse(OutageCluster.Describe(node, slow));
            listed.Requests.Where(request => request.Client.Equals(node.Machine.Address) && request.Method == "GET")
                .Select(request => request.Reference).ShouldBe([reported.Image.Root.Digest]);
        });
    }

    [Fact]
    public async Task Agent_that_ignores_credentials_never_presents_them()
    {
        await Nodes.PrepareAsync(Nodes.Policy ?? Policy.Default);
        await Nodes.RestartAsync("--pull-credentials", "Ignore");

        await OnEachReleaseAsIsAsync(async node =>
        {
            var registry = Nodes.Internet.Add(new Behavior { Authentication = Authentication.Basic });
            var image = await Nodes.PushHeldAsync(registry, Private, node);

            await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);

            var authorized = registry.Requests.Where(request => request.Client.Equals(node.Machine.Address) && request.Status == 200);
            authorized.Count(request => request.IsForManifest).ShouldBe(1, OutageCluster.Describe(node, registry));
        });
    }

    private static string[] SpellingsOf(NetworkCredential account) =>
    [
        account.Password,
        Uri.EscapeDataString(account.Password),
        WebUtility.UrlEncode(account.Password),
        Convert.ToBase64String(Encoding.UTF8.GetBytes($"{account.UserName}:{account.Password}")),
    ];

    private static async Task<List<(string Place, string Text)>> ReadEverythingAsync(ClusterNode node)
    {
        List<(string, string)> texts = [("the log", string.Join('\n', node.Agent.Process.Error.Lines))];
        foreach (var path in new[] { "/", "/status", "/metrics", "/images", "/check" })
        {
            texts.Add((path, await node.Agent.ReadTextAsync(path, Cancelled)));
        }

        // Probes create and delete folders in certs.d all the time.
        var files = Directory.GetFiles(node.Agent.StatePath, "*", SearchOption.AllDirectories)
            .Append(Path.Combine(node.Containerd.HostsDirectory, "_default", "hosts.toml"));
        foreach (var file in files)
        {
            try
            {
                texts.Add((file, await File.ReadAllTextAsync(file, Encoding.Latin1, Cancelled)));
            }
            catch (FileNotFoundException)
            {
                // It was the temporary file of an atomic write.
            }
        }

        return texts;
    }
}
