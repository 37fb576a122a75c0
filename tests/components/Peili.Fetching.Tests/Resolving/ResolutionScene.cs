using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.TestSupport.Files;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>Two nodes and the hosts of one registry, on virtual time.</summary>
/// <param name="urls">The hosts behind the agent in hosts.toml. The last one is its server.</param>
internal sealed class ResolutionScene(params string[] urls)
{
    public const string Registry = "registry.test";
    public const string Agent = "127.0.0.1:29950";

    private readonly Dictionary<string, ScriptedHost> _hosts = new(StringComparer.Ordinal);

    public VirtualClock Clock { get; } = new();

    public PrivateImages PrivateImages { get; init; } = PrivateImages.Verified;

    /// <summary>The digest that the holders give for every tag.</summary>
    public Digest HeldDigest { get; set; } = ScriptedHost.DigestOf(1);

    /// <summary>What the holders say of every image.</summary>
    public Holding Holding { get; set; } = Holding.Named;

    /// <summary>The grants on the holders.</summary>
    public Dictionary<string, GrantList> Grants { get; } = new(StringComparer.Ordinal);

    /// <summary>More lines for the server in hosts.toml.</summary>
    public string ServerSettings { get; init; } = "";

    public ScriptedHost First => Find(new Uri(urls[0]));

    public ScriptedHost Last => Find(new Uri(urls[^1]));

    /// <summary>Returns a scene with Serve, in which no missing grant hides whether the agent sees an outage or a refusal.</summary>
    public static ResolutionScene WithoutGrants(params string[] urls) => new(urls) { PrivateImages = PrivateImages.Serve };

    public ScriptedHost Find(Uri url)
    {
        var origin = url.GetLeftPart(UriPartial.Authority);
        if (!_hosts.TryGetValue(origin, out var host))
        {
            host = new ScriptedHost(origin, Clock);
            _hosts[origin] = host;
        }

        return host;
    }

    public async Task RunAsync(Func<ResolutionScene, ResolvingNode, ResolvingNode, Task> script)
    {
        using var directory = new TestDirectory();
        Directory.CreateDirectory(directory.PathOf($"certs.d/{Registry}"));
        var tables = urls.SkipLast(1).Prepend($"http://{Agent}").Select(url => $"[host.\"{url}\"]\n");
        directory.Write($"certs.d/{Registry}/hosts.toml", $"server = \"{urls[^1]}\"\n{ServerSettings}{string.Concat(tables)}");
        await Clock.RunAsync(
            async () =>
            {
                await using var node = CreateNode("node");
                await using var other = CreateNode("other");
                await script(this, node, other);
            },
            TimeSpan.FromDays(100));

        ResolvingNode CreateNode(string name) =>
            new(this, Directory.CreateDirectory(directory.PathOf(name)).FullName, directory.PathOf("certs.d"));
    }
}
