using Microsoft.AspNetCore.Http;
using Peili.Containerd;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>containerd repeats a probe's HEAD as a GET after 405, after a response without a length, and from 2.3.3 on after 403.</summary>
public sealed class ProbePullTests
{
    private const string Url = "https://registry.test/v2/team/app/manifests/1";
    private const string Marker = "sha256:7065696c692d70726f6265";
    private const string Agent = $"http://127.0.0.1:29950/v2/team/app/manifests/{Marker}";

    [Theory]
    [InlineData($"unexpected status from HEAD request to {Url}: 403 Forbidden", "Refused")]
    [InlineData($"failed to do request: Get \"{Agent}\": read: connection reset by peer", "Found")]
    public async Task A_repeated_request_is_judged_by_the_pulls_error(string error, string outcome)
    {
        var pull = new ProbePull(Url, () => { });

        await pull.HandleAsync(CreateRequest(HttpMethods.Head));
        await pull.HandleAsync(CreateRequest(HttpMethods.Get));

        pull.Resolved.IsCompleted.ShouldBeFalse();
        pull.Judge(PullErrors.Classify(error, Marker, Url)).ShouldNotBeNull().Outcome.ToString().ShouldBe(outcome);
    }

    [Theory]
    [InlineData($"failed to copy: httpReadSeeker: failed open: unexpected status code {Agent}: 403 Forbidden", "Refused")]
    [InlineData($"failed to copy: httpReadSeeker: failed open: unexpected status code {Agent}: 429 Too Many Requests", "RateLimited")]
    [InlineData($"failed commit on ref \"index-{Marker}\": unexpected commit digest sha256:1, expected {Marker}", "Found")]
    public async Task The_download_of_a_report_is_redirected_and_judged_by_the_pulls_error(string error, string outcome)
    {
        var pull = new ProbePull(Url, () => { }) { Purpose = ProbePurpose.Report };
        var download = CreateRequest(HttpMethods.Get);

        await pull.HandleAsync(CreateRequest(HttpMethods.Head));
        await pull.HandleAsync(download);

        download.Response.Headers.Location.ToString().ShouldBe(Url);
        pull.Judge(PullErrors.Classify(error, Marker, Url)).ShouldNotBeNull().Outcome.ToString().ShouldBe(outcome);
    }

    private static DefaultHttpContext CreateRequest(string method) => new()
    {
        Request = { Method = method, Path = new Uri(Agent).AbsolutePath, Headers = { Accept = PullBehavior.ResolutionAccept } },
    };
}
