using System.CommandLine;
using Peili.Hosting;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent serve</c>: runs the agent until SIGTERM.</summary>
internal static class ServeCommand
{
    /// <summary>
    /// Reading a cold disk blocks a pool thread. With as many threads as cores, a few slow reads would keep even /livez waiting.
    /// </summary>
    private const int MinPoolThreads = 32;

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "serve",
            "Run the agent. Prints `ready` to standard output when it can serve, and logs to standard error. "
            + "On SIGTERM, it finishes running transfers for up to 60 s; a second SIGTERM stops it immediately.",
            """
            peili-agent serve --insecure --hosts-dir /etc/containerd/certs.d          # a trial on one machine
            peili-agent serve --config /etc/peili/agent.yaml
            peili-agent serve --tls-ca ca.crt --tls-cert tls.crt --tls-key tls.key --cluster-key-file keys \
                --advertise-address 10.0.0.5 --seed 10.0.0.6:29951 --zone rack-1 --hosts-dir /etc/containerd/certs.d
            """);
        ServeOptions.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        ThreadPool.SetMinThreads(MinPoolThreads, MinPoolThreads);
        SystemAuthorities.HideFromRuntime();
        var options = ServeOptions.Bind(parsed);
        await using var agent = AgentHost.Build(options, services => services.UseLogFormat(options.LogFormat));
        try
        {
            ProcessGuard.Failures = agent.Services.GetRequiredService<FailureTable>();
            await agent.RunUntilStoppedAsync(cancellationToken);
            return Environment.ExitCode;
        }
        catch (Exception exception) when (!agent.Lifetime.ApplicationStarted.IsCancellationRequested
            && ListenFailure.Describe(exception, options) is { } message)
        {
            throw new IOException(message, exception);
        }
    }
}
