using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Peili.AgentApi.Arguments;
using Peili.NodeAgent.Common.Configuration;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>Options that several commands share.</summary>
internal static class CommonOptions
{
    public const int DefaultRegistryPort = 29950;
    public const int DefaultPeerPort = 29951;
    public const int DefaultOperationsPort = 29952;

    public static Option<string?> Config { get; } = new("--config")
    {
        Description = "YAML configuration file. Keys are option names without the leading dashes. Command-line options and PEILI_* environment variables take precedence.",
        HelpName = "FILE",
    };

    public static Option<string> StatePath { get; } = new("--state-path")
    {
        Description = "Directory for persistent state: the registry secret, known peers, backups of certs.d, and CAs of mirrors.",
        HelpName = "DIR",
        DefaultValueFactory = _ => "/var/lib/peili",
    };

    public static Option<string?> HostsDirectory { get; } = new("--hosts-dir")
    {
        Description = "Directory of containerd's hosts.toml files (config_path), such as /etc/containerd/certs.d. If unset, `serve` does not write them.",
        HelpName = "DIR",
    };

    public static Option<string[]> Registries { get; } = new("--registry")
    {
        Description = "Registry to mirror, such as docker.io (repeatable; default: all registries).",
        HelpName = "HOST",
        CustomParser = result => [.. result.Tokens.Select(token => ParseRegistry(result, token.Value))],
    };

    public static Option<IPEndPoint> RegistryAddress { get; } = new("--registry-address")
    {
        Description = "Address of the agent's registry for this node's containerd.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(IPAddress.Loopback, DefaultRegistryPort),
        CustomParser = result => ParseEndPoint(result)!,
    };

    public static Option<IPEndPoint> OperationsAddress { get; } = new("--ops-address")
    {
        Description = "Address for operations: web page, /livez, /readyz, /metrics, /status, /locate, /images, /check, /events, /probe.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(IPAddress.Loopback, DefaultOperationsPort),
        CustomParser = result => ParseEndPoint(result)!,
    };

    public static Option<Word<RegistryAuthentication>> RegistryAuthentication { get; } = WordOption.Create(
        "--registry-auth",
        "Authentication of registry clients: header (TLS, and a secret that only this node's containerd has) or none. "
        + "In a pod on Talos, GKE or Bottlerocket, serve takes none as header.",
        Common.Configuration.RegistryAuthentication.Header,
        ("header", Common.Configuration.RegistryAuthentication.Header), ("none", Common.Configuration.RegistryAuthentication.None));

    /// <summary>Reads <c>IP:PORT</c>, brackets around IPv6.</summary>
    public static IPEndPoint? ParseEndPoint(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (HostAndPort.TryParse(text, out var parsed) && IPAddress.TryParse(parsed.Host, out var address))
        {
            return new IPEndPoint(address, parsed.Port);
        }

        result.AddError($"{NameOf(result)} must be IP:PORT (IPv6 in brackets), not \"{text}\"");
        return null;
    }

    /// <summary>The option a value belongs to, for error messages.</summary>
    public static string NameOf(ArgumentResult result) => (result.Parent as OptionResult)?.Option.Name ?? result.Argument.Name;

    private static string ParseRegistry(ArgumentResult result, string text)
    {
        if (!RegistryName.IsValid(text))
        {
            result.AddError($"{NameOf(result)} must be a registry's host or host:port, not \"{text}\"");
        }

        return text;
    }
}
