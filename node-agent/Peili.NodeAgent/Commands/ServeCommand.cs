using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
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
            await agent.RunUntilStoppedAsync(cancellationToken);
            return Environment.ExitCode;
        }
        catch (SocketException exception) when (!agent.Lifetime.ApplicationStarted.IsCancellationRequested)
        {
            throw new IOException(
                $"cannot listen on {string.Join(", ", new[] { options.RegistryAddress, options.PeerAddress, options.OperationsAddress, options.MetricsAddress }.OfType<IPEndPoint>())}: {exception.Message}. {Advice(exception.SocketErrorCode)}", exception);
        }
        catch (IOException exception) when (exception.InnerException is AddressInUseException)
        {
            var advice = Advice(SocketError.AddressAlreadyInUse);
            throw new IOException($"{exception.Message} {advice}{Exposure(options, exception)}", exception);
        }
    }

    /// <summary>The consequence of a registry port that another process owns. Kestrel names the address only in its message.</summary>
    private static string Exposure(AgentOptions options, IOException exception) =>
        exception.Message.Contains($"//{options.RegistryAddress}:", StringComparison.Ordinal)
            ? ". While the hosts files name this port, its owner receives pull secrets and the registry secret, and chooses the images"
            : string.Empty;

    private static string Advice(SocketError error) => error switch
    {
        SocketError.AddressAlreadyInUse => "Find the process that uses one of them (ss -ltnup). A node needs only one agent. Otherwise, set a different address with the --*-address options",
        SocketError.AddressNotAvailable => "This machine does not have all of these addresses (ip address). Set others with the --*-address options",
        SocketError.AccessDenied => "Only root can listen on ports below 1024",
        _ => "Set other addresses with the --*-address options",
    };
}
