using Peili.AgentApi.Arguments;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>The section <c>configs</c> of registries.yaml.</summary>
/// <param name="yaml">The file.</param>
/// <param name="warnings">Takes what is left to k3s.</param>
internal sealed class RegistryConfigs(GoYaml yaml, List<string> warnings)
{
    private readonly Dictionary<string, RegistryTls> _all = new(StringComparer.Ordinal);

    /// <summary>By the host's name as it stands there; those that say nothing are left out.</summary>
    public IReadOnlyDictionary<string, RegistryTls> All => _all;

    /// <summary>Reads the section, or one more of it.</summary>
    /// <exception cref="UsageException">It is wrong.</exception>
    public void Add(GoYamlNode node)
    {
        foreach (var (key, config) in yaml.Mapping(node))
        {
            var host = yaml.Text(key) ?? string.Empty;
            if (host != "*" && !RegistryName.IsValid(host))
            {
                throw yaml.Wrong(key, $"\"{host}\" is not a registry: write its host or host:port, as in the names of images");
            }

            // The last of a name counts, whole.
            _all.Remove(host);
            RegistryTls? tls = null;
            GoYamlNode? auth = null;
            foreach (var (field, value) in yaml.Mapping(config))
            {
                switch (yaml.Text(field))
                {
                    case "tls":
                        tls = GoYaml.IsNothing(value) ? null : ReadTls(value, tls ?? new RegistryTls(null, null, null, false));
                        break;
                    case "auth":
                        auth = yaml.Mapping(value).Any() ? value : null;
                        break;
                    default:
                        warnings.Add($"{yaml.PlaceOf(field)}: k3s ignores the unknown key {field.Text} under configs");
                        break;
                }
            }

            if (auth is not null)
            {
                warnings.Add($"{yaml.PlaceOf(auth)}: auth of {host} is not written to hosts.toml: k3s passes it to containerd itself, and elsewhere pods need an imagePullSecret");
            }

            if ((tls ?? (auth is null ? null : new RegistryTls(null, null, null, false))) is { } said)
            {
                _all[host] = said.CertFile is null == said.KeyFile is null ? said : throw yaml.Wrong(config, $"cert_file and key_file of {host} must both be set");
            }
        }
    }

    /// <summary>That of a host; docker.io's may stand under its real server's name.</summary>
    public RegistryTls? For(string host) => (host == "docker.io" ? _all.GetValueOrDefault(RegistryEndpointUrl.DockerServer) : null) ?? _all.GetValueOrDefault(host);

    private RegistryTls ReadTls(GoYamlNode node, RegistryTls tls)
    {
        foreach (var (field, value) in yaml.Mapping(node))
        {
            tls = yaml.Text(field) switch
            {
                "ca_file" => tls with { CaFile = yaml.Text(value) },
                "cert_file" => tls with { CertFile = yaml.Text(value) },
                "key_file" => tls with { KeyFile = yaml.Text(value) },
                "insecure_skip_verify" => tls with { SkipVerify = yaml.Flag(value) },
                _ => tls,
            };
        }

        return tls;
    }
}
