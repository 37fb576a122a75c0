using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Peili.AgentApi;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Tests.Rules;

/// <summary>The causes of failed calls to agents, from real sockets.</summary>
public sealed class AgentFailureTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("nothing", "nothing listens on 127.0.0.1:")]
    [InlineData("plain HTTP", "another program has the port")]
    [InlineData("another CA", "from another CA (see Secret peili-agent)")]
    [InlineData("a rejection", "rejects the operator's certificate")]
    public async Task The_cause_is_named(string listener, string cause)
    {
        var own = Credentials();
        using var client = new AgentClient(own.ForAgents, TimeProvider.System, TimeSpan.FromMinutes(1));
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var agent = (IPEndPoint)socket.LocalEndPoint!;
        var serving = listener == "nothing" ? Task.CompletedTask : ServeAsync();

        var failure = await Should.ThrowAsync<AgentUnreachableException>(() => client.StatusAsync(new("a", agent), Cancellation));

        AgentFailure.Describe(failure, agent).ShouldContain(cause);
        AgentFailure.HasConnected(failure).ShouldBe(listener != "nothing");
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        async Task ServeAsync()
        {
            socket.Listen();
            await using var stream = new NetworkStream(await socket.AcceptAsync(Cancellation), ownsSocket: true);
            if (listener == "plain HTTP")
            {
                _ = await stream.ReadAtLeastAsync(new byte[8192], 1, cancellationToken: Cancellation);
                await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray(), Cancellation);
                return;
            }

            await using var tls = new SslStream(stream);
            var certificate = (listener == "another CA" ? Credentials() : own).Current.Context;
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificateContext = certificate }, Cancellation);
        }
    }

    private static OperatorCredentials Credentials()
    {
        var credentials = new OperatorCredentials(TimeProvider.System);
        credentials.Follow(Trust.Create(DateTimeOffset.UtcNow));
        return credentials;
    }
}
