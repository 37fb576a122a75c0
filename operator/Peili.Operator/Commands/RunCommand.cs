using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Peili.Crds.BuiltIn;
using Peili.Hosting;
using Peili.Kubernetes.LeaderElection;
using Peili.Operator.Common;
using Peili.Operator.Hosting;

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

    private static readonly Option<bool> s_noPage = new("--no-page")
    {
        Description = "Serve no web page. On the host's network, every process of the node could read it.",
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
        Description = "Key of an additional startup taint, which is removed when the agent of a new node is ready, "
            + $"like {Node.StartupTaint}. The operator's pods must tolerate it (default: PEILI_STARTUP_TAINT).",
        HelpName = "KEY",
    };

    private static readonly Option<int> s_writesPerSecond = new("--writes-per-second")
    {
        Description = "Maximum rate of the controllers' writes to the API server.",
        HelpName = "NUMBER",
        DefaultValueFactory = _ => OperatorOptions.DefaultWritesPerSecond,
        CustomParser = result =>
        {
            if (!int.TryParse(result.Tokens[0].Value, CultureInfo.InvariantCulture, out var rate) || rate < 1)
            {
                result.AddError($"--writes-per-second must be a whole number of at least 1, not \"{result.Tokens[0].Value}\"");
            }

            return rate;
        },
    };

    private static readonly Option<TimeSpan?> s_leaseDuration = DurationOption.Create(
        "--leader-elect-lease-duration", "Time after the leader's last renewal until another replica takes over (default: 15s).");

    private static readonly Option<TimeSpan?> s_renewDeadline = DurationOption.Create(
        "--leader-elect-renew-deadline", "Time for which the leader retries a renewal before it exits (default: 10s).");

    private static readonly Option<TimeSpan?> s_retryPeriod = DurationOption.Create(
        "--leader-elect-retry-period", "Time between attempts to acquire or renew the Lease (default: 2s).");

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
            s_logFormat, s_writesPerSecond, s_leaseDuration, s_renewDeadline, s_retryPeriod, s_noPage,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var defaults = new ElectionTimings();
        var election = new ElectionTimings
        {
            LeaseDuration = parsed.GetValue(s_leaseDuration) ?? defaults.LeaseDuration,
            RenewDeadline = parsed.GetValue(s_renewDeadline) ?? defaults.RenewDeadline,
            RetryPeriod = parsed.GetValue(s_retryPeriod) ?? defaults.RetryPeriod,
        };
        if (!election.IsValid)
        {
            return OperatorCommandLine.Refuse(
                $"{s_leaseDuration.Name} must be longer than {s_renewDeadline.Name}, and that longer than 1.2 times {s_retryPeriod.Name}",
                OperatorCommandLine.Usage);
        }

        var options = new OperatorOptions
        {
            Namespace = parsed.GetValue(s_namespace) ?? Variable("POD_NAMESPACE") ?? "peili-system",
            AgentImage = parsed.GetValue(s_agentImage) ?? Variable("PEILI_AGENT_IMAGE")
                ?? throw new IOException("--agent-image or PEILI_AGENT_IMAGE is required"),
            PodName = Variable("POD_NAME"),
            Identity = $"{Variable("POD_NAME") ?? Environment.MachineName}_{Guid.NewGuid():N}",
            ProbeAddress = parsed.GetRequiredValue(s_probeAddress),
            PageAddress = parsed.GetValue(s_noPage) ? null : parsed.GetRequiredValue(s_pageAddress),
            MetricsAddress = parsed.GetRequiredValue(s_metricsAddress),
            StartupTaint = parsed.GetValue(s_startupTaint) ?? Variable("PEILI_STARTUP_TAINT"),
            WritesPerSecond = parsed.GetValue(s_writesPerSecond),
            Election = election,
            LogLevel = parsed.GetRequiredValue(s_logLevel),
            LogFormat = parsed.GetValue(s_logFormat),
        };
        await using var host = OperatorHost.Build(options, ApiServerOptions.Read(parsed));
        var leadership = host.Services.GetRequiredService<Leadership>();
        ProcessGuard.Failures = host.Services.GetRequiredService<FailureTable>();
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
