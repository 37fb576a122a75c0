using Peili.AgentApi.Arguments;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>k3s' and RKE2's registries.yaml, turned into the hosts.toml that k3s writes of it.</summary>
/// <param name="Hosts">The endpoints of each registry.</param>
/// <param name="Servers">The registries themselves.</param>
/// <param name="Warnings">What k3s ignores, and what is left to it, by line.</param>
internal sealed record RegistriesFile(IReadOnlyList<HostEntry> Hosts, IReadOnlyDictionary<string, HostEntry> Servers, IReadOnlyList<string> Warnings)
{
    private const string EveryRegistry = "*";
    private static readonly string[] s_serverCapabilities = ["pull", "resolve", "push"];

    /// <summary>Reads the file.</summary>
    /// <exception cref="UsageException">It is wrong, or names a registry that is none; the message names file, line and column.</exception>
    public static RegistriesFile Read(string path)
    {
        var yaml = new GoYaml($"--registries-yaml {path}");
        var warnings = new List<string>();
        var configs = new RegistryConfigs(yaml, warnings);
        var mirrors = new Dictionary<string, RegistryMirrorYaml>(StringComparer.Ordinal);
        foreach (var (section, value) in yaml.Load(path) is { } root ? yaml.Mapping(root) : [])
        {
            switch (yaml.Text(section))
            {
                case "mirrors":
                    AddMirrors(yaml, value, mirrors, warnings);
                    break;
                case "configs":
                    configs.Add(value);
                    break;
                default:
                    warnings.Add($"{yaml.PlaceOf(section)}: k3s ignores the unknown section {section.Text}");
                    break;
            }
        }

        var hosts = new List<HostEntry>();
        var servers = configs.All.ToDictionary(config => FolderOf(config.Key), config => Server(config.Key, config.Value), StringComparer.Ordinal);
        foreach (var (registry, mirror) in mirrors)
        {
            // k3s looks for what is said of every registry under another name than it keeps it.
            var folder = FolderOf(registry);
            var server = registry == EveryRegistry ? Server(registry, null) : servers.GetValueOrDefault(folder) ?? Server(registry, configs.For(registry));
            var endpoints = mirror.Endpoints.Select(endpoint => Entry(endpoint, configs) with { Registries = [folder], Rewrites = mirror.Rewrites }).DistinctBy(host => host.Url).ToList();
            if (endpoints is [.., { } last] && last.Url == server.Url)
            {
                server = last with { Registries = [], Capabilities = s_serverCapabilities };
                endpoints.Remove(last);
            }

            hosts.AddRange(endpoints);
            if (endpoints.Count > 0 || server.Rewrites.Count > 0 || servers.ContainsKey(folder))
            {
                servers[folder] = server;
            }
        }

        return new RegistriesFile(hosts, servers, warnings);
    }

    /// <summary>
    /// The endpoints when files are written for these registries: what is said of every registry holds for each that has nothing of its own here, for its new folder hides
    /// the one where that stands.
    /// </summary>
    public IEnumerable<HostEntry> HostsFor(IReadOnlyCollection<string> registries)
    {
        var named = Hosts.SelectMany(host => host.Registries).Concat(Servers.Keys).ToHashSet(StringComparer.Ordinal);
        string[] others = [.. registries.Where(registry => !named.Contains(registry) && registry != HostsDirectory.Default)];
        return Hosts.Select(host => host.Registries.Contains(HostsDirectory.Default) ? host with { Registries = [.. host.Registries, .. others] } : host);
    }

    /// <summary>The same without certificates that are missing, for which containerd would fail every pull of a registry. Where that leaves nothing to say of a registry, it gets no file.</summary>
    /// <param name="isMissing">Whether a file is not there.</param>
    /// <param name="reasons">Receives what is left out.</param>
    public RegistriesFile Without(Func<string, bool> isMissing, List<string> reasons)
    {
        var told = new HashSet<string>(StringComparer.Ordinal);
        HostEntry[] hosts = [.. Hosts.Select(host => Strip(host.Url, host))];
        var servers = new Dictionary<string, HostEntry>(StringComparer.Ordinal);
        foreach (var (registry, server) in Servers)
        {
            var stripped = Strip(registry, server);
            if (stripped == server || stripped.SkipVerify || stripped.Rewrites.Count > 0 || FilesOf(stripped).Any() || hosts.Any(host => host.Registries.Contains(registry)))
            {
                servers[registry] = stripped;
            }
        }

        return this with { Hosts = hosts, Servers = servers };

        HostEntry Strip(string name, HostEntry host)
        {
            string[] missing = [.. FilesOf(host).Where(isMissing)];
            reasons.AddRange(missing.Where(told.Add).Select(file => $"{file} of {name} does not exist. It is left out, because pulls that need it would fail. In a container, set --host-root"));
            var hasClient = !missing.Contains(host.ClientCertificate) && !missing.Contains(host.ClientKey);
            return missing.Length == 0 ? host : host with
            {
                Authorities = [.. host.Authorities.Except(missing)],
                ClientCertificate = hasClient ? host.ClientCertificate : null,
                ClientKey = hasClient ? host.ClientKey : null,
            };
        }
    }

    private static IEnumerable<string> FilesOf(HostEntry host) => host.Authorities.Append(host.ClientCertificate).Append(host.ClientKey).OfType<string>();

    private static void AddMirrors(GoYaml yaml, GoYamlNode node, Dictionary<string, RegistryMirrorYaml> mirrors, List<string> warnings)
    {
        foreach (var (key, mirror) in yaml.Mapping(node))
        {
            var registry = yaml.Text(key) ?? string.Empty;
            mirrors[registry] = registry == EveryRegistry || RegistryName.IsValid(registry)
                ? RegistryMirrorYaml.Read(yaml, mirror, warnings)
                : throw yaml.Wrong(key, $"\"{registry}\" is not a registry: write its host or host:port, as in the names of images, or \"*\" for all registries");
        }
    }

    private static string FolderOf(string registry) => registry == EveryRegistry ? HostsDirectory.Default : registry;

    private static HostEntry Server(string registry, RegistryTls? tls) => registry == EveryRegistry
        ? Apply(new HostEntry(string.Empty) { Capabilities = [] }, tls)
        : Apply(new HostEntry(RegistryEndpointUrl.Parse(registry)!.Url) { Capabilities = s_serverCapabilities }, tls);

    private static HostEntry Entry(RegistryEndpointUrl endpoint, RegistryConfigs configs) =>
        Apply(new HostEntry(endpoint.Url) { OverridePath = endpoint.OverridePath }, configs.For(endpoint.Registry));

    private static HostEntry Apply(HostEntry entry, RegistryTls? tls) => tls is null
        ? entry
        : entry with { Authorities = tls.CaFile is null ? [] : [tls.CaFile], ClientCertificate = tls.CertFile, ClientKey = tls.KeyFile, SkipVerify = tls.SkipVerify };
}
