using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Tests.Agents;

/// <summary>The table is read every two seconds. A handshake each time would cost a metered link 100 MB a day.</summary>
public sealed class MemberTableConnectionTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_stays_open_and_is_given_up_as_soon_as_a_new_one_when_its_node_falls_silent()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var credentials = new OperatorCredentials(time);
        credentials.Follow(Trust.Create(time.GetUtcNow()));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var agent = new AgentEndpoint("a", (IPEndPoint)listener.LocalEndpoint);
        using var client = new AgentClient(credentials.ForAgents, time, TimeSpan.FromMinutes(1));

        var first = client.MembersAsync(agent, known: 0, Cancellation);
        await using var tls = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(Cancellation), ownsSocket: true));
        await tls.AuthenticateAsServerAsync(PeerHandshake.ForServer(credentials.Current, (_, _) => true), Cancellation);
        using var requests = new StreamReader(tls);
        (await ReadHeadAsync(requests)).ShouldNotContain("Connection: close");
        await tls.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), Cancellation);
        await first;

        var second = client.MembersAsync(agent, known: 0, Cancellation);
        (await ReadHeadAsync(requests)).ShouldContain($"POST {AgentMethods.Members} HTTP/1.1");
        time.Advance(TimeSpan.FromSeconds(3));

        (await Should.ThrowAsync<AgentUnreachableException>(second)).Message.ShouldEndWith("does not answer within 3 s");
    }

    private static async Task<List<string>> ReadHeadAsync(StreamReader requests)
    {
        var lines = new List<string>();
        while (await requests.ReadLineAsync(Cancellation) is { Length: > 0 } line)
        {
            lines.Add(line);
        }

        return lines;
    }
}
