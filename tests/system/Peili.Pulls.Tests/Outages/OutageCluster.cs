using System.Security.Cryptography;
using System.Text;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>Two holders, and for each containerd release a node with an agent and a control without one.</summary>
public sealed class OutageCluster : IAsyncLifetime
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Shorter than the default, because many situations wait for it.</summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(3);

    private static readonly string[] s_silence = ["--silence-timeout", $"{SilenceTimeout.Seconds}s"];

    private readonly Dictionary<ContainerdRelease, (ClusterNode WithAgent, ClusterNode Control)> _pairs = [];
    private Cluster? _cluster;
    private FakeInternet? _internet;
    private AgentOptions _options = new();

    /// <summary>Oldest first. containerd 1.6 has reached its end of life, so outside of <c>make test-all</c> only a holder runs it.</summary>
    public static IReadOnlyList<ContainerdRelease> Releases { get; } =
        TestScope.IsAll ? Enum.GetValues<ContainerdRelease>() : [ContainerdRelease.V1_7, ContainerdRelease.V2_1];

    /// <summary>The reason why the cluster cannot run here, or null.</summary>
    public string? WhyNot { get; } = Cluster.WhyNot(Enum.GetValues<ContainerdRelease>());

    public Cluster Cluster => _cluster ?? throw new InvalidOperationException("the cluster was not started");

    public FakeInternet Internet => _internet ?? throw new InvalidOperationException("the cluster was not started");

    public IReadOnlyList<ClusterNode> Holders { get; private set; } = [];

    /// <summary>The settings of the agents, except those of the holders; null after <see cref="RestartAsync"/>.</summary>
    public Policy? Policy { get; private set; } = Outages.Policy.Default;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public ClusterNode WithAgent(ContainerdRelease release) => _pairs[release].WithAgent;

    public ClusterNode Control(ContainerdRelease release) => _pairs[release].Control;

    public async ValueTask InitializeAsync()
    {
        if (WhyNot is not null)
        {
            return;
        }

        _cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 0 });
        _internet = await FakeInternet.StartAsync(Cluster, Cancelled);
        ContainerdRelease[] releases = [ContainerdRelease.V1_7, ContainerdRelease.V1_6, .. Releases, .. Releases];
        var nodes = await Task.WhenAll(releases.Select(release => AddAsync(release)));
        Holders = nodes[..2];
        foreach (var (index, release) in Releases.Index())
        {
            _pairs[release] = (nodes[2 + index], nodes[2 + Releases.Count + index]);
        }

        using var authority = new CertificateAuthority();
        _options = new AgentOptions
        {
            Program = await WritePodScriptAsync(),
            Security = new SecurityFiles(Path.Combine(Cluster.Directory, "security"), authority),
            Environment = Internet.TrustEnvironment,
            ExtraArguments = s_silence,
            Seeds = [.. Holders.Select(holder => $"{holder.Agent.AdvertisedEndpoint}")],
        };
        await StartAgentsAsync(Holders.Concat(Releases.Select(WithAgent)), _options);
    }

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_internet?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Skips the test if the cluster cannot run. Restarts the agents if they have another policy.</summary>
    public async Task PrepareAsync(Policy policy = Outages.Policy.Default)
    {
        Assert.SkipWhen(WhyNot is not null, WhyNot ?? string.Empty);
        foreach (var ended in Holders.Concat(Releases.Select(WithAgent)).Where(node => !node.Agent.IsRunning))
        {
            var process = ended.Agent.Process;
            var cause = process.Error.Lines.LastOrDefault(line => line.Contains("level=fatal", StringComparison.Ordinal));
            Assert.Fail($"the agent of {ended.Name} has ended with {await process.Exited}: {cause}\n{ended.Agent.Log}");
        }

        if (policy == Policy)
        {
            return;
        }

        string[] arguments = policy switch
        {
            Outages.Policy.RefusePrivateImages => ["--private-images", "Refuse"],
            Outages.Policy.ServePrivateImages => ["--private-images", "Serve"],
            Outages.Policy.NeverResolveTags => ["--resolve-tags", "Never"],
            Outages.Policy.AlwaysResolveTags => ["--resolve-tags", "Always"],
            _ => [],
        };
        await RestartAsync([.. s_silence, .. arguments]);
        Policy = policy;
    }

    /// <summary>Restarts the agents, except those of the holders, with these arguments alone.</summary>
    public async Task RestartAsync(params string[] arguments)
    {
        Policy = null;
        await Task.WhenAll(Releases.Select(release => WithAgent(release).Agent.StopAsync(Cancelled)));
        await StartAgentsAsync(Releases.Select(WithAgent), _options with { ExtraArguments = arguments });
    }

    /// <summary>Waits until a node with <c>Verified</c> reports that "Everybody", "Credentials" or "None" has a grant.</summary>
    public static Task WaitForGrantAsync(ClusterNode node, PushedImage image, string grant) => EventuallyRecordedAsync(
        async () => await ReadGrantAsync(node, image) == grant, () => $"{node.Name} finds the grant {grant} for {image.ByTag}");

    /// <summary>Returns who has a grant now, as a node with <c>Verified</c> reports it.</summary>
    public static async Task<string?> ReadGrantAsync(ClusterNode node, PushedImage image) =>
        (await node.Agent.ReadAsync($"/copies?ref={image.ByTag}", Cancelled)).ReadGrant();

    /// <summary>Returns the bytes that a node has stored about a repository, as text; null if it has none.</summary>
    public static string? ReadGrants(ClusterNode node, FakeRegistry registry, string repository)
    {
        var name = SHA256.HashData(Encoding.UTF8.GetBytes($"{registry.Name}/{repository}"));
        var file = Path.Combine(node.Agent.StatePath, "grants", Convert.ToHexStringLower(name));
        return File.Exists(file) ? File.ReadAllText(file, Encoding.Latin1) : null;
    }

    /// <summary>Adds a node with an agent, which the caller stops.</summary>
    public async Task<ClusterNode> AddHolderAsync(ContainerdRelease release)
    {
        var node = await AddAsync(release);
        await StartAgentsAsync([node], _options);
        return node;
    }

    /// <summary>Adds a node with more lines in containerd's configuration. Its agent starts after the preparation.</summary>
    public async Task<ClusterNode> AddHolderAsync(ContainerdRelease release, string extraToml, Func<ClusterNode, Task> prepare)
    {
        var node = await AddAsync(release, extraToml);
        await prepare(node);
        await StartAgentsAsync([node], _options);
        return node;
    }

    /// <summary>Adds a node whose containerd has no CRI plugin, and starts its agent.</summary>
    public async Task<ClusterNode> AddWithoutCriAsync(ContainerdRelease release)
    {
        var node = await AddAsync(release);
        await node.Containerd.StopAsync(Signal.Terminate, Cancelled);
        var configuration = await File.ReadAllTextAsync(node.Containerd.ConfigurationFile, Cancelled);
        await File.WriteAllTextAsync(
            node.Containerd.ConfigurationFile,
            configuration.Replace("disabled_plugins = [", "disabled_plugins = [\"io.containerd.grpc.v1.cri\", ", StringComparison.Ordinal),
            Cancelled);
        await node.Containerd.StartWithoutCriAsync(Cancelled);
        await node.Agent.StartAsync(_options, Cancelled);
        return node;
    }

    /// <summary>Builds a new image with one tiny layer.</summary>
    public Task<BuiltImage> BuildAsync(bool withIndex = false)
    {
        var recipe = ImageRecipe.OneLayer(MirroredCluster.NextSeed(), 512);
        return Cluster.BuildAsync(withIndex ? recipe.WithIndex() : recipe, Cancelled);
    }

    /// <summary>Pushes a new image, and has the first holder pull it, announce it and record its grant.</summary>
    public async Task<PushedImage> PushHeldAsync(FakeRegistry registry, string repository, ClusterNode asker)
    {
        var image = registry.Push(repository, await BuildAsync());
        await HoldAsync(Holders[0], image, asker);
        await EventuallyRecordedAsync(
            async () => await ReadGrantAsync(Holders[0], image) != "None", () => $"{Holders[0].Name} has a grant for {image.ByTag}");
        return image;
    }

    /// <summary>Has a holder pull an image by tag, and waits until the asker finds it there.</summary>
    public static async Task HoldAsync(ClusterNode holder, PushedImage image, ClusterNode asker)
    {
        var credentials = image.Repository.StartsWith(FakeRegistry.PrivatePrefix, StringComparison.Ordinal) ? FakeRegistry.Owner : null;
        var pull = await holder.Containerd.PullAsync(image.ByTag, credentials, Patience, Cancelled);
        pull.Error.ShouldBeNull($"the holder {holder.Name} pulls {image.ByTag} from a healthy registry");
        await WaitAnnouncedAsync(holder, [.. image.Image.Blobs.Select(blob => blob.Digest), image.ByTag], asker);
    }

    public static async Task WaitAnnouncedAsync(ClusterNode holder, IEnumerable<string> references, ClusterNode asker)
    {
        foreach (var reference in references)
        {
            await EventuallyAsync(
                async () => (await asker.Agent.ReadAsync($"/locate?ref={reference}", Cancelled)).IsAnnouncedBy(holder.Name),
                () => $"{asker.Name} finds {reference} on {holder.Name}");
        }
    }

    /// <summary>Writes a registry's hosts.toml, and waits until the node's agent has added itself.</summary>
    public static async Task WriteHostsAsync(ClusterNode node, FakeRegistry registry, string hosts)
    {
        var (draft, folder) = (Path.Combine(node.Directory, registry.Name), Path.Combine(node.Containerd.HostsDirectory, registry.Name));
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(draft).FullName, "hosts.toml"), hosts, Cancelled);
        Directory.Move(draft, folder);
        await EventuallyAsync(
            async () => !node.Agent.IsRunning || (await File.ReadAllTextAsync(Path.Combine(folder, "hosts.toml"), Cancelled))
                .Contains($"{AgentProcess.RegistryEndpoint}", StringComparison.Ordinal),
            () => $"the agent of {node.Name} is in the hosts.toml of {registry.Name}");
    }

    /// <summary>Removes a registry's folder, if there is one.</summary>
    public static void RemoveHosts(ClusterNode node, FakeRegistry registry)
    {
        var folder = Path.Combine(node.Containerd.HostsDirectory, registry.Name);
        if (Directory.Exists(folder))
        {
            Directory.Move(folder, Path.Combine(node.Directory, registry.Name));
        }
    }

    /// <summary>Waits for something that follows a slow hash. An agent computes one at a time, also for earlier situations.</summary>
    public static Task EventuallyRecordedAsync(Func<Task<bool>> condition, Func<string> expectation) =>
        new Poll(5 * Patience, TimeSpan.FromMilliseconds(500)).UntilAsync(condition, expectation, Cancelled);

    public static Task EventuallyAsync(Func<Task<bool>> condition, Func<string> expectation) =>
        new Poll(Patience, TimeSpan.FromMilliseconds(500)).UntilAsync(condition, expectation, Cancelled);

    /// <summary>Returns what a registry received from a node, and what the node's agent logged about that registry.</summary>
    public static string Describe(ClusterNode node, FakeRegistry registry) => string.Join(
        "\n    ",
        registry.Requests.Where(request => request.Client.Equals(node.Machine.Address)).Select(request => $"{request}").TakeLast(40)
            .Concat(node.Agent.Process.Error.Lines.Where(line => line.Contains(registry.Id, StringComparison.Ordinal)).TakeLast(10))
            .Prepend($"{node.Name} (containerd {node.Containerd.Version}) and {registry.Name}:"));

    /// <summary>Starts one agent after the other, because agents that start together need ten seconds to find each other.</summary>
    private async Task StartAgentsAsync(IEnumerable<ClusterNode> nodes, AgentOptions options)
    {
        foreach (var node in nodes)
        {
            await node.Agent.StartAsync(options, Cancelled);
            await Cluster.WaitJoinedAsync(Cancelled);
        }
    }

    private async Task<ClusterNode> AddAsync(ContainerdRelease release, string extraToml = "")
    {
        var settings = new ContainerdSettings { Environment = Internet.ContainerdEnvironment, ExtraToml = extraToml };
        var node = await Cluster.AddNodeAsync(new NodeOptions { Containerd = release, Settings = settings }, Cancelled);
        await Internet.ConnectAsync(node.Machine, Cancelled);
        return node;
    }

    /// <summary>Runs the agent as its pod does: with the cluster's DNS, and unable to read containerd's environment.</summary>
    private async Task<string> WritePodScriptAsync()
    {
        var file = Path.Combine(Cluster.Directory, "agent-pod");
        await File.WriteAllTextAsync(
            file,
            $"""
             #!/bin/sh
             exec unshare --mount sh -ec '
                 mount --bind "$0" /etc/resolv.conf
                 exec setpriv --bounding-set=-all --inh-caps=-all "$@"' "{Internet.PodResolver}" "{AgentOptions.DefaultProgram}" "$@"

             """,
            Cancelled);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return file;
    }
}
