using System.Text;
using Peili.Containerd.Hosts;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Configuration;

/// <summary>Translates <c>registry.mirrors</c> and <c>registry.configs.*.tls</c> into hosts files with the same effect.</summary>
/// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/pkg/cri/server/image_pull.go"/>
public sealed class LegacyRegistries
{
    private const string Wildcard = "*";

    private readonly SettingTable _mirrors;
    private readonly SettingTable _configs;

    internal LegacyRegistries(SettingTable? registry, ReleaseNumber release)
    {
        _mirrors = registry?.Table("mirrors") ?? new SettingTable();

        // containerd 2 ignores the TLS tables, and a hosts file must not put them into force.
        var configs = release.RejectsTlsWithConfigPath ? registry?.Table("configs") : null;
        _configs = configs ?? new SettingTable();
    }

    /// <summary>Returns the text of each hosts file, by the name of its folder. None has a credential.</summary>
    public IEnumerable<(string Folder, string Text)> ToHostsFiles() =>
        from registry in _mirrors.Keys.Union(_configs.Keys.Where(host => TlsOf(host) is not null), StringComparer.Ordinal)
        select (registry == Wildcard ? HostsDirectory.Default : registry, TextOf(registry));

    private static string Quote(string text) => ((TomlValue)text).ToString();

    private string TextOf(string registry)
    {
        var mirror = _mirrors.Table(registry) ?? _mirrors.Table(Wildcard);
        var endpoints = (mirror?.Texts("endpoint") ?? []).Select(Endpoint.Parse).Distinct().ToList();
        var origin = Endpoint.Parse(RegistryHost.DefaultUrl(registry));
        var text = new StringBuilder();

        // The registry is asked last, unless it is among the endpoints.
        if (endpoints.Exists(endpoint => endpoint.Host == registry || endpoint == origin))
        {
            AppendServer(text, endpoints[^1]);
            endpoints.RemoveAt(endpoints.Count - 1);
        }
        else if (registry != Wildcard && TlsOf(origin.Host) is not null)
        {
            AppendServer(text, origin);
        }

        foreach (var endpoint in endpoints)
        {
            text.Append($"[host.{Quote(endpoint.Url)}]\n  capabilities = [\"pull\", \"resolve\"]\n");
            text.AppendJoin("", SettingsOf(endpoint).Select(setting => $"  {setting}\n"));
        }

        // containerd 1 ignores a file without a host table.
        return endpoints.Count == 0 ? $"{text}[host]\n" : text.ToString();
    }

    private void AppendServer(StringBuilder text, Endpoint server)
    {
        text.Append($"server = {Quote(server.Url)}\n");
        text.AppendJoin("", SettingsOf(server).Select(setting => $"{setting}\n"));
    }

    private IEnumerable<string> SettingsOf(Endpoint endpoint)
    {
        if (endpoint.Path.Length > 0)
        {
            yield return "override_path = true";
        }

        var tls = TlsOf(endpoint.Host) ?? new SettingTable();
        if (tls.Flag("insecure_skip_verify", otherwise: false).Value)
        {
            yield return "skip_verify = true";
        }

        if (tls.Text("ca_file").Value is { Length: > 0 } authority)
        {
            yield return $"ca = {Quote(authority)}";
        }

        if (tls.Text("cert_file").Value is { Length: > 0 } certificate && tls.Text("key_file").Value is { Length: > 0 } key)
        {
            yield return $"client = [[{Quote(certificate)}, {Quote(key)}]]";
        }
    }

    private SettingTable? TlsOf(string host) => _configs.Table(host)?.Table("tls");

    /// <summary>The parts of an endpoint that containerd uses. The path is empty if it is the usual one.</summary>
    private sealed record Endpoint(string Scheme, string Host, string Path)
    {
        public string Url => $"{Scheme}://{Host}{Path}";

        public static Endpoint Parse(string text)
        {
            var parts = text.Split("://", 2);
            var address = parts[^1].Split('?', '#')[0];
            var authority = address.Split('/')[0];
            var host = authority.Split('@')[^1];
            var path = address[authority.Length..].TrimEnd('/');
            var defaultScheme = HostsDirectory.IsLoopback(host) ? "http" : "https";
            return new Endpoint(parts.Length > 1 ? parts[0] : defaultScheme, host, path == "/v2" ? "" : path);
        }
    }
}
