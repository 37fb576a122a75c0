using System.Net;
using Peili.LocalCluster.Kubernetes;

namespace Peili.LocalCluster.Tests;

public sealed class ReadinessTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_that_times_out_does_not_end_the_wait()
    {
        using var server = new FakeServer(unanswered: 1);
        using var client = CreateClient(server);

        await Readiness.WaitForApiServerAsync(client, hasExited: () => false, () => "", Cancellation);

        server.Requests.ShouldBeGreaterThan(1);
    }

    [Fact]
    public async Task A_program_that_exited_ends_the_wait_with_its_log()
    {
        using var server = new FakeServer(unanswered: int.MaxValue);
        using var client = CreateClient(server);

        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => Readiness.WaitForApiServerAsync(client, hasExited: () => true, () => "unknown flag", Cancellation));

        failure.Message.ShouldEndWith("unknown flag");
    }

    private static HttpClient CreateClient(FakeServer server) =>
        new(server, disposeHandler: false) { BaseAddress = new Uri("https://api.test"), Timeout = TimeSpan.FromMilliseconds(50) };

    /// <summary>Never responds to the first requests, and with 200 to the rest.</summary>
    private sealed class FakeServer(int unanswered) : HttpMessageHandler
    {
        public int Requests { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (++Requests <= unanswered)
            {
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return new HttpResponseMessage(HttpStatusCode.OK);
        }
    }
}
