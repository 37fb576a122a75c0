using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Peili.AgentApi.Arguments;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Commands;

/// <summary>The options of <c>serve</c> about who reads its metrics. On the ops listener they are always there.</summary>
internal static class MetricsArguments
{
    private const string OtlpPath = "/v1/metrics";

    private static readonly Option<IPEndPoint?> Address = new("--metrics-address")
    {
        Description = "Address that serves only /metrics, with TLS and a bearer token, such as [::]:29953 (default: disabled).",
        HelpName = "IP:PORT",
        CustomParser = CommonOptions.ParseEndPoint,
    };

    private static readonly Option<string?> Token = new("--metrics-token-file")
    {
        Description = "File with the bearer tokens for --metrics-address, one per line (reloaded on change).",
        HelpName = "FILE",
    };

    private static readonly Option<string?> Certificate = new("--metrics-tls-cert")
    {
        Description = "Certificate for --metrics-address, PEM (reloaded on change; default: --tls-cert).",
        HelpName = "FILE",
    };

    private static readonly Option<string?> Key = new("--metrics-tls-key")
    {
        Description = "Private key for --metrics-tls-cert, PEM (reloaded on change; default: --tls-key).",
        HelpName = "FILE",
    };

    private static readonly Option<Uri?> Otlp = new("--otlp-endpoint")
    {
        Description = "OTLP/HTTP endpoint to which metrics are pushed every minute, such as http://collector:4318 (default: disabled).",
        HelpName = "URL",
        CustomParser = ParseOtlp,
    };

    public static IReadOnlyList<Option> All { get; } = [Address, Token, Certificate, Key, Otlp];

    public static Uri? BindOtlp(ParseResult parsed) => parsed.GetValue(Otlp);

    /// <summary>The listener's address and files; null for no listener.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="tls">The files of mutual TLS; null with --insecure.</param>
    /// <exception cref="UsageException">They do not go together.</exception>
    public static (IPEndPoint Address, MetricsFiles Files)? Bind(ParseResult parsed, TlsFiles? tls)
    {
        var files = new MetricsFiles(parsed.GetValue(Token), parsed.GetValue(Certificate), parsed.GetValue(Key));
        if ((files.Certificate is null) != (files.Key is null))
        {
            throw new UsageException($"{Certificate.Name} and {Key.Name} must be used together");
        }

        if (parsed.GetValue(Address) is not { } address)
        {
            return files is { Token: null, Certificate: null } ? null : throw new UsageException($"{Token.Name}, {Certificate.Name} and {Key.Name} require {Address.Name}");
        }

        if (tls is null)
        {
            return (address, files);
        }

        return files.Token is null
            ? throw new UsageException($"{Token.Name} is required with {Address.Name}, unless --insecure is set (for tests and single machines only)")
            : (address, files.Certificate is null ? files with { Certificate = tls.Certificate, Key = tls.Key } : files);
    }

    private static Uri? ParseOtlp(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint is { Scheme: "http" or "https", Query: "", UserInfo: "" })
        {
            return endpoint.AbsolutePath == "/" ? new Uri(endpoint, OtlpPath) : endpoint;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be an http or https URL, such as http://collector:4318, not \"{text}\"");
        return null;
    }
}
