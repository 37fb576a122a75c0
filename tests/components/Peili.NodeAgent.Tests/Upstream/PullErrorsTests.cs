using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The errors are those of containerd 1.6 to 2.4. NAME stands for the image's repository.</summary>
public sealed class PullErrorsTests
{
    private const string Marker = "sha256:7065696c692d70726f6265aa";
    private const string Url = "https://reg.test/v2/NAME/manifests/1";
    private const string Reference = $"0a.probe.peili.invalid/NAME@{Marker}";
    private const string Request = $"failed to do request: Head \"{Url}\": ";
    private const string Token = $"{Request}failed to authorize redirect: failed to fetch anonymous token: ";

    private static readonly (string Error, string? Outcome)[] s_errors =
    [
        ($"pulling from host 127.0.0.1:29950 failed with status code [manifests {Marker}]: 429 Too Many Requests", "RateLimited"),
        ($"unexpected status from HEAD request to {Url}: 503 Service Unavailable", "ServerError"),
        ($"unexpected status from HEAD request to {Url}: 401 Unauthorized", "Refused"),
        ($"unexpected status from HEAD request to {Url}: 403 Forbidden\ndenied: tls: is required", "Refused"),
        ($"{Reference}: not found", "Missing"),
        ($"rejecting 6001664 byte manifest for {Reference}: not found", "Found"),
        ($"failed to do request: Head \"http://127.0.0.1:29950/v2/NAME/blobs/{Marker}?ns=x\": read: connection reset by peer", "Missing"),
        ("pull access denied, repository does not exist or may require authorization: server message: insufficient_scope", "Refused"),
        ($"{Request}remote error: tls: certificate required", "Refused"),
        ($"{Request}dial tcp: lookup reg.test on 10.0.0.1:53: no such host", "Unreachable"),
        ($"{Request}dial tcp 10.0.0.1:443: connect: connection refused", "Unreachable"),
        ($"{Request}EOF", "Unreachable"),
        ("failed to do request: Head \"https://cdn.test/NAME?signature=secret\": EOF", "Unreachable"),
        ($"{Request}Forbidden", "Unreachable"),
        ($"{Request}dial tcp 10.0.0.1:443: i/o timeout", "Timeout"),
        ($"{Request}net/http: TLS handshake timeout", "Timeout"),
        ($"{Request}tls: failed to verify certificate: x509: certificate has expired or is not yet valid", "TlsFailure"),
        ($"{Request}http: server gave HTTP response to HTTPS client", "TlsFailure"),
        ($"{Request}stopped after 10 redirects", "NotARegistry"),
        ($"{Token}unexpected status: 503 Service Unavailable", "ServerError"),
        ($"{Token}unexpected status from GET request to https://auth.test/token?scope=repository%3ANAME: 429 Too Many", "RateLimited"),
        ($"{Token}unexpected status from GET request to https://auth.test/token?scope=repository%3ANAME: 401 Unauthorized", "Refused"),
        ($"{Token}unexpected status from GET request to https://auth.test/token: 404 Not Found", "Refused"),
        ($"{Token}Get \"https://auth.test/token\": dial tcp 10.0.0.2:443: connect: connection refused", "Unreachable"),
        ($"{Token}unable to decode token response: invalid character '<' looking for beginning of value", "NotARegistry"),
        ("mkdir /var/lib/containerd/io.containerd.content.v1.content/ingest/0a: no space left on device", null),
        ($"image verifier bindir blocked pull of {Reference} with digest {Marker} for reason: unsigned", "Found"),
        ($"image verifier bindir blocked pull of {Reference} with digest {Marker} for reason: unexpected status: 503", "Found"),
        ($"blocking pull of {Reference} with digest {Marker}: image verifier bindir returned error: timeout", "Found"),
    ];

    [Theory]
    [InlineData("unexpected status from HEAD request to https://reg.test: 503 Service Unavailable: PAGE", "ServerError")]
    [InlineData("failed to resolve reference: PAGE: not found", "Missing")]
    public void An_error_that_quotes_megabytes_is_classified(string error, string outcome)
    {
        var page = string.Concat(Enumerable.Repeat("http://?", 500_000));

        var answer = PullErrors.Classify(error.Replace("PAGE", page, StringComparison.Ordinal), Marker, Url);

        answer.ShouldNotBeNull().Outcome.ToString().ShouldBe(outcome);
    }

    /// <summary>Repositories are the user's text, and may contain the words that the classification looks for.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_cause_decides_whatever_the_image_is_called(int seed)
    {
        string[] words = ["team", "timeout", "tls", "x509", "429", "503", "not-found", "blobs", "manifests", "token"];
        var random = new Random(seed);
        foreach (var (error, outcome) in Enumerable.Repeat(s_errors, 20).SelectMany(errors => errors))
        {
            var name = string.Join('/', random.GetItems(words, random.Next(1, 4)));
            var text = $"failed to pull and unpack image \"{Reference}\": failed to resolve reference \"{Reference}\": {error}"
                .Replace("NAME", name, StringComparison.Ordinal);

            var answer = PullErrors.Classify(text, Marker, Url);

            (answer?.Outcome.ToString()).ShouldBe(outcome, text);
            (answer?.Message ?? string.Empty).ShouldNotContain("probe.peili.invalid");
            (answer?.Message ?? string.Empty).ShouldNotContain("?");
        }
    }
}
