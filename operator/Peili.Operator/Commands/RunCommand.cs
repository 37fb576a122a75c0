using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Net.Sockets;
using Peili.Hosting;
using Peili.Operator.Common;
using Peili.Operator.Hosting;
using Peili.Operator.Resources;

namespace Peili.Operator.Commands;

/// <summary><c>peili-operator run</c>: runs the operator until it is told to stop.</summary>
internal static class RunCommand
{
    private const int MetricsPort = 8080;
    private const int ProbePort = 8081;
    private const int PagePort = 8082;

    /// <summary>sysexits' EX_TEMPFAIL: the leadership went to somebody else; the supervisor starts the process anew.</summary>
    private const int LeadershipLost = 75;

    private static readonly Option<string?> s_namespace = new("--namespace")
    {
        Description = "Namespace of the operator and of the agents (default: POD_NAMESPACE, else peili-system).",
        HelpName = "NAME",
    };

    private static readonly Option<string?> s_agentImage = new("--agent-image")
    {
        Description = "Default image of the agents, for RegistryMirrors without spec.agent.image (default: PEILI_AGENT_IMAGE).",
        HelpName = "IMAGE",
    };

    private static readonly Option<IPEndPoint> s_probeAddress = new("--probe-address")
    {
        Description = "Address of /healthz and /readyz.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, ProbePort),
        CustomParser = ParseEndPoint,
    };

    private static readonly Option<IPEndPoint> s_pageAddress = new("--page-address")
    {
        Description = "Address of the web page, for kubectl port-forward. Must be a loopback address, because the page has no authentication.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(IPAddress.Loopback, PagePort),
        CustomParser = ParseLoopback,
    };

    private static readonly Option<IPEndPoint> s_metricsAddress = new("--metrics-address")
    {
        Description = "Address of /metrics, with TLS and the bearer token in the Secret peili-metrics.",
        HelpName = "IP:PORT",
        DefaultValueFactory = _ => new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, MetricsPort),
        CustomParser = ParseEndPoint,
    };

    private static readonly Option<string?> s_startupTaint = new("--startup-taint")
    {
        Description = $"Key of an additional startup taint, which is removed when the agent of a new node is ready, like {Node.StartupTaint} and {Node.AutoscalerStartupTaint}. "
            + "The operator's pods must tolerate it (default: PEILI_STARTUP_TAINT).",
        HelpName = "KEY",
    };

    private static readonly Option<LogLevel> s_logLevel = new("--log-level")
    {
        Description = "Minimum log level: Debug, Information, Warning or Error.",
        HelpName = "LEVEL",
        DefaultValueFactory = _ => LogLevel.Information,
    };

    private static readonly Option<LogFormat> s_logFormat = new("--log-format")
    {
        Description = "Format of log lines: logfmt (the default) or json.",
        HelpName = "FORMAT",
    };

    public static Command Create()
    {
        var command = new Command(
            "run",
            "Run the operator until SIGTERM. Replicas elect a leader through a Lease; the others stand by. Exit status 75: lost leadership, restart the process.")
        {
            ApiServerOptions.KubeConfig, ApiServerOptions.Context, s_namespace, s_agentImage, s_probeAddress, s_metricsAddress, s_pageAddress, s_startupTaint, s_logLevel,
            s_logFormat,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var options = new OperatorOptions
        {
            Namespace = parsed.GetValue(s_namespace) ?? Variable("POD_NAMESPACE") ?? "peili-system",
            AgentImage = parsed.GetValue(s_agentImage) ?? Variable("PEILI_AGENT_IMAGE")
                ?? throw new IOException("--agent-image or PEILI_AGENT_IMAGE is required"),
            Identity = $"{Variable("POD_NAME") ?? Environment.MachineName}_{Guid.NewGuid():N}",
            ProbeAddress = parsed.GetRequiredValue(s_probeAddress),
            PageAddress = parsed.GetRequiredValue(s_pageAddress),
            MetricsAddress = parsed.GetRequiredValue(s_metricsAddress),
            StartupTaint = parsed.GetValue(s_startupTaint) ?? Variable("PEILI_STARTUP_TAINT"),
            LogLevel = parsed.GetRequiredValue(s_logLevel),
            LogFormat = parsed.GetValue(s_logFormat),
        };
        await using var host = OperatorHost.Build(options, ApiServerOptions.Read(parsed));
        var leadership = host.Services.GetRequiredService<Leadership>();
        await host.RunUntilStoppedAsync(cancellationToken);
        return leadership.IsLost ? LeadershipLost : Environment.ExitCode;
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static IPEndPoint? ParseEndPoint(ArgumentResult result)
    {
        if (IPEndPoint.TryParse(result.Tokens[0].Value, out var address) && address.Port > 0)
        {
            return address;
        }

        result.AddError($"{(result.Parent as OptionResult)?.Option.Name} must be IP:PORT (IPv6 in brackets), not \"{result.Tokens[0].Value}\"");
        return null;
    }

    private static IPEndPoint? ParseLoopback(ArgumentResult result)
    {
        var address = ParseEndPoint(result);
        if (address is not null && !IPAddress.IsLoopback(address.Address))
        {
            result.AddError($"--page-address must be a loopback address, because the page has no authentication, not \"{result.Tokens[0].Value}\"");
            return null;
        }

        return address;
    }
}
