using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Peili.AgentApi.Arguments;
using Peili.Containerd;
using Peili.Flavors;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.Overlay;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>The options of <c>serve</c>, and what they say together.</summary>
internal static class ServeOptions
{
    private static readonly Option<string> NodeName = new("--node-name")
    {
        Description = "Kubernetes name of this node (default: the host name).",
        HelpName = "NAME",
        DefaultValueFactory = _ => Environment.MachineName,
        CustomParser = result => ParseText(result, OverlayOptions.MaximumName)!,
    };

    private static readonly Option<string> Pool = new("--pool")
    {
        Description = "Name of this node's pool. In an outage, the nodes of a pool share the access that their own credentials have.",
        HelpName = "NAME",
        DefaultValueFactory = _ => AgentOptions.DefaultPool,
    };

    private static readonly Option<string?> Zone = new("--zone")
    {
        Description = "Topology zone of this node. Nodes in the same zone are preferred (default: the zone of the last start).",
        HelpName = "ZONE",
        CustomParser = result => ParseText(result, OverlayOptions.MaximumLabel),
    };

    private static readonly Option<string> ContainerdSocket = new("--containerd-socket")
    {
        Description = "containerd's gRPC socket.",
        HelpName = "PATH",
        DefaultValueFactory = _ => "/run/containerd/containerd.sock",
        Validators =
        {
            result =>
            {
                if (result.Tokens is [{ Value: var path }] && !path.StartsWith('/'))
                {
                    result.AddError($"--containerd-socket must be an absolute path, not \"{path}\"");
                }
            },
        },
    };

    private static readonly Option<string> ContainerdNamespace = new("--containerd-namespace")
    {
        Description = "containerd namespace of the images to mirror.",
        HelpName = "NAME",
        DefaultValueFactory = _ => "k8s.io",
    };

    private static readonly Option<string?> ContentPath = new("--content-path")
    {
        Description = "containerd's content store (default: detected).",
        HelpName = "DIR",
    };

    private static readonly Option<IPEndPoint> PeerAddress = new("--peer-address")
    {
        Description = "Address for other agents, TCP and UDP.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, CommonOptions.DefaultPeerPort),
        CustomParser = result => CommonOptions.ParseEndPoint(result)!,
    };

    private static readonly Option<IPEndPoint?> AdvertiseAddress = new("--advertise-address")
    {
        Description = "Address at which other agents reach this one. The port defaults to that of --peer-address.",
        HelpName = "IP[:PORT]",
        CustomParser = ParseAdvertised,
    };

    private static readonly Option<HostAndPort[]> Seeds = new("--seed")
    {
        Description = "Address of another agent through which this one joins the cluster (repeatable). All addresses of a DNS name are used. "
            + "The last known peers are also tried.",
        HelpName = "HOST:PORT",
        CustomParser = result => [.. result.Tokens.Select(token => ParseSeed(result, token.Value)).OfType<HostAndPort>()],
    };

    private static readonly Option<string?> SeedFile = new("--seed-file")
    {
        Description = "File with additional seeds, one HOST:PORT per line (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<Regex[]> Filters = new("--filter")
    {
        Description = "Regular expression for image names that are not served. Matched against host/repository:tag and "
            + "host/repository@digest. With a filter on a tag, the image is still shared by digest (repeatable).",
        HelpName = "REGEX",
        CustomParser = result => [.. result.Tokens.Select(token => ParseFilter(result, token.Value)).OfType<Regex>()],
    };

    private static readonly Option<Word<TagResolution>> ResolveTags = WordOption.Create(
        "--resolve-tags",
        "How tags are resolved: by the upstream registry, or by the cluster while it does not respond (WhenUpstreamDown); by the cluster first (Always); only by the upstream registry (Never).",
        TagResolution.WhenUpstreamDown,
        ("Always", TagResolution.Always), ("WhenUpstreamDown", TagResolution.WhenUpstreamDown), ("Never", TagResolution.Never));

    private static readonly Option<Word<PrivateImages>> PrivateImagePolicy = WordOption.Create(
        "--private-images",
        "Who gets a private image from the nodes while its registry does not respond: pulls that the registry has accepted before "
            + "(Verified), every pull (Serve), or none, except for --public-image (Refuse). "
            + "With --resolve-tags Always or --pull-credentials Ignore, the default is Serve.",
        PrivateImages.Verified,
        ("Serve", PrivateImages.Serve), ("Refuse", PrivateImages.Refuse), ("Verified", PrivateImages.Verified));

    private static readonly Option<string[]> PublicImages = UpstreamArguments.CreateGroups(
        "--public-image",
        "Registry or repository whose images are public. Includes all repositories below it. "
            + "Used with --private-images Refuse and Verified (repeatable).");

    private static readonly Option<Word<LogLevel>> Level = WordOption.Create(
        "--log-level",
        "Minimum log level.",
        LogLevel.Information,
        ("Debug", LogLevel.Debug), ("Information", LogLevel.Information), ("Warning", LogLevel.Warning), ("Error", LogLevel.Error));

    private static readonly Option<Word<LogFormat>> Format = WordOption.Create(
        "--log-format", "Format of log lines.", LogFormat.Logfmt, ("logfmt", LogFormat.Logfmt), ("json", LogFormat.Json));

    private static readonly Option<string?> ClusterKeyFile = new("--cluster-key-file")
    {
        Description = "File with the keys for datagrams between agents: one base64-encoded 256-bit key per line. The first encrypts, all decrypt (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<string?> TlsAuthorities = new("--tls-ca")
    {
        Description = "CA certificates that verify other agents, PEM (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<string?> TlsCertificate = new("--tls-cert")
    {
        Description = "Certificate of this agent, PEM, with the URI SAN spiffe://peili.dev/agent (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<string?> TlsKey = new("--tls-key")
    {
        Description = "Private key for --tls-cert, PEM (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<bool> Insecure = new("--insecure")
    {
        Description = "Disable TLS, cluster keys and, unless --registry-auth header is set, the registry secret. For tests and single machines only.",
    };

    private static readonly Option<bool> Inspect = new("--inspect")
    {
        Description = "Only report the changes that the agent would make to containerd. Earlier changes of the agent are reverted.",
    };

    public static void AddTo(Command command)
    {
        foreach (var option in new Option[]
        {
            CommonOptions.Config, NodeName, Zone, ContainerdSocket, ContainerdNamespace, ContentPath, NodeOptions.Flavor, NodeOptions.ContainerdConfig, CommonOptions.RegistryAddress, PeerAddress, AdvertiseAddress,
            CommonOptions.OperationsAddress, Seeds, SeedFile, CommonOptions.Registries, Filters, ResolveTags, PrivateImagePolicy, PublicImages, CommonOptions.RegistryAuthentication,
            ClusterKeyFile, TlsAuthorities, TlsCertificate, TlsKey, CommonOptions.StatePath,
            CommonOptions.HostsDirectory, HostsOptions.Mirrors, HostsOptions.RegistriesYaml, HostsOptions.ReplaceExisting, HostsOptions.NoUpstream, Level, Insecure,
            Format, Inspect, Pool,
        }.Concat(UpstreamArguments.All).Concat(LayerArguments.All).Concat(RelayArguments.All).Concat(MetricsArguments.All)
            .Concat(BootstrapArguments.All))
        {
            command.Options.Add(option);
        }
    }

    /// <summary>Reads the options, and checks what only shows when they are seen together.</summary>
    /// <exception cref="UsageException">They do not go together.</exception>
    public static AgentOptions Bind(ParseResult parsed)
    {
        var insecure = parsed.GetValue(Insecure);
        RefuseContradiction(parsed, insecure);
        var peerAddress = parsed.GetRequiredValue(PeerAddress);
        var advertised = parsed.GetValue(AdvertiseAddress);
        var tls = insecure ? null : new TlsFiles(Require(parsed, TlsAuthorities), Require(parsed, TlsCertificate), Require(parsed, TlsKey));
        var metrics = MetricsArguments.Bind(parsed, tls);
        var flavor = KnownFlavor(parsed.GetValue(NodeOptions.Flavor));
        var options = new AgentOptions
        {
            NodeName = parsed.GetRequiredValue(NodeName),
            Zone = parsed.GetValue(Zone),
            ContainerdSocket = parsed.GetRequiredValue(ContainerdSocket),
            ContainerdNamespace = parsed.GetRequiredValue(ContainerdNamespace),
            ContentPath = parsed.GetValue(ContentPath),
            Flavor = flavor,
            ContainerdConfig = parsed.GetValue(NodeOptions.ContainerdConfig),
            RegistryAddress = parsed.GetRequiredValue(CommonOptions.RegistryAddress),
            PeerAddress = peerAddress,
            OperationsAddress = parsed.GetRequiredValue(CommonOptions.OperationsAddress),
            AdvertiseAddress = advertised is { Port: 0 } ? new IPEndPoint(advertised.Address, peerAddress.Port) : advertised,
            Seeds = parsed.GetValue(Seeds) ?? [],
            SeedFile = parsed.GetValue(SeedFile),
            Registries = parsed.GetValue(CommonOptions.Registries) ?? [],
            Filters = parsed.GetValue(Filters) ?? [],
            ResolveTags = parsed.GetRequiredValue(ResolveTags).Value,
            Pool = parsed.GetRequiredValue(Pool),
            PublicImages = parsed.GetValue(PublicImages) ?? [],
            RegistryAuthentication = RegistryAuthArguments.Bind(parsed, insecure, flavor, RegistryAuthArguments.IsInPod),
            Tls = tls,
            ClusterKeyFile = insecure ? null : Require(parsed, ClusterKeyFile),
            StatePath = parsed.GetRequiredValue(CommonOptions.StatePath),
            HostsDirectory = parsed.GetValue(CommonOptions.HostsDirectory),
            Hosts = HostsOptions.Bind(parsed, HostRoot.Own),
            Inspect = parsed.GetValue(Inspect),
            Upstream = UpstreamArguments.Bind(parsed),
            Layers = LayerArguments.Bind(parsed),
            Relay = RelayArguments.Bind(parsed),
            Bootstrap = BootstrapArguments.Bind(parsed),
            MetricsAddress = metrics?.Address,
            MetricsFiles = metrics?.Files ?? new MetricsFiles(null, null, null),
            OtlpEndpoint = MetricsArguments.BindOtlp(parsed),
            LogLevel = parsed.GetRequiredValue(Level).Value,
            LogFormat = parsed.GetRequiredValue(Format).Value,
        };
        return ReadPrivateImages(parsed) is { } chosen ? options with { PrivateImages = chosen } : options;
    }

    /// <summary>Returns null if the option is not given, because its default depends on other options.</summary>
    private static PrivateImages? ReadPrivateImages(ParseResult parsed) =>
        parsed.GetResult(PrivateImagePolicy) is { Implicit: false } ? parsed.GetRequiredValue(PrivateImagePolicy).Value : null;

    private static string? KnownFlavor(string? name)
    {
        try
        {
            return name is null ? null : FlavorCatalog.BuiltIn.Get(name).Name;
        }
        catch (FlavorException exception)
        {
            throw new UsageException($"--flavor: {exception.Message}");
        }
    }

    /// <summary>Half a protection would look like one.</summary>
    private static void RefuseContradiction(ParseResult parsed, bool insecure)
    {
        if (insecure && new[] { ClusterKeyFile, TlsAuthorities, TlsCertificate, TlsKey }.FirstOrDefault(option => parsed.GetValue(option) is not null) is { } given)
        {
            throw new UsageException($"{given.Name} and --insecure cannot be used together");
        }

        var privateImages = ReadPrivateImages(parsed);
        if (privateImages is not (null or PrivateImages.Serve) && parsed.GetRequiredValue(ResolveTags).Value == TagResolution.Always)
        {
            throw new UsageException($"{PrivateImagePolicy.Name} {privateImages} and {ResolveTags.Name} Always cannot be used together: "
                + "Always does not contact the registry, so access cannot be checked");
        }

        if (privateImages == PrivateImages.Verified && !UpstreamArguments.Bind(parsed).UsesPullCredentials)
        {
            throw new UsageException(
                $"{PrivateImagePolicy.Name} Verified and --pull-credentials Ignore cannot be used together: no pull would get a grant");
        }
    }

    private static string Require(ParseResult parsed, Option<string?> option) => parsed.GetValue(option)
        ?? throw new UsageException($"{option.Name} is required, unless --insecure is set (for tests and single machines only)");

    /// <summary>An address alone is taken too, for that is what Kubernetes' downward API gives; the port is then the listener's.</summary>
    private static IPEndPoint? ParseAdvertised(ArgumentResult result) =>
        !HostAndPort.TryParse(result.Tokens[0].Value, out _) && IPAddress.TryParse(result.Tokens[0].Value, out var address)
            ? new IPEndPoint(address, 0)
            : CommonOptions.ParseEndPoint(result);

    /// <summary>Names travel in every member's record: they are bounded, and of visible ASCII characters.</summary>
    private static string? ParseText(ArgumentResult result, int maxLength)
    {
        var text = result.Tokens[0].Value;
        if (text.Length > 0 && text.Length <= maxLength && text.All(character => character is > ' ' and <= '~'))
        {
            return text;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must have 1 to {maxLength} visible ASCII characters, not \"{text}\"");
        return null;
    }

    private static HostAndPort? ParseSeed(ArgumentResult result, string text)
    {
        if (HostAndPort.TryParse(text, out var seed) && seed.Port > 0)
        {
            return seed;
        }

        result.AddError($"--seed must be HOST:PORT (IPv6 in brackets), not \"{text}\"");
        return null;
    }

    private static Regex? ParseFilter(ArgumentResult result, string text)
    {
        try
        {
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            result.AddError($"--filter \"{text}\" is not a valid regular expression (RE2: no lookaround, no backreferences): {exception.Message}");
            return null;
        }
    }
}
