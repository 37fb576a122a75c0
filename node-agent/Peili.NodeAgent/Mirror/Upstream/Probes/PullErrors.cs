using System.Globalization;
using System.Text.RegularExpressions;
using Peili.Containerd;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>
/// Classifies the error of a probe's pull. The CRI reports errors as text only; the phrases are those of containerd 1.6 to 2.4.
/// </summary>
internal static partial class PullErrors
{
    private const int MaxMessageLength = 400;

    /// <summary>Bounds the time of the regular expressions. An error can quote a whole page of the registry.</summary>
    private const int MaxErrorLength = 8192;

    /// <summary>Phrases of a 401, whose status containerd does not report.</summary>
    private static readonly string[] s_denials = [ErrorTexts.AccessDenied, "no token", ErrorTexts.TokenMissing];

    /// <summary>Phrases of errors without an HTTP status; the literals come from Go's standard library. The first match counts.</summary>
    private static readonly (string Phrase, HostOutcome Outcome)[] s_phrases =
    [
        ("tls: certificate required", HostOutcome.Refused),
        ("tls: bad certificate", HostOutcome.Refused),
        ("tls: unknown certificate authority", HostOutcome.Refused),
        (ErrorTexts.TokenUndecodable, HostOutcome.NotARegistry),
        (ErrorTexts.TooManyRedirects, HostOutcome.NotARegistry),
        ("malformed HTTP", HostOutcome.NotARegistry),
        ("x509: ", HostOutcome.TlsFailure),
        ("tls: ", HostOutcome.TlsFailure),
        ("HTTP response to HTTPS client", HostOutcome.TlsFailure),
        ("timeout", HostOutcome.Timeout),
        (ErrorTexts.RequestFailed, HostOutcome.Unreachable),
        (ErrorTexts.AnonymousTokenRequestFailed, HostOutcome.Unreachable),
        (ErrorTexts.OAuthTokenRequestFailed, HostOutcome.Unreachable),
    ];

    /// <summary>Returns what an error shows about the host; null if the error is containerd's own, such as a full disk.</summary>
    /// <param name="error">The error of <c>PullImage</c>.</param>
    /// <param name="marker">The digest that the probe pulls.</param>
    /// <param name="url">The URL that containerd was redirected to.</param>
    public static HostAnswer? Classify(string error, string marker, string url)
    {
        if (error.Length > MaxErrorLength)
        {
            // The phrases stand at its beginning or its end.
            error = $"{error[..(MaxErrorLength / 2)]} {error[^(MaxErrorLength / 2)..]}";
        }

        // Names of images and URLs are the user's text, and must not be taken for phrases.
        var words = QuotedOrUrl().Replace(error, "\"\"");
        var message = Describe(error, marker, url);

        // containerd asks its image verifiers only after the host has resolved the name. Their reason is free text.
        if (Verifier().IsMatch(words))
        {
            return new HostAnswer(HostOutcome.Found, url) { MayBePage = true };
        }

        if (Status().Match(words) is { Success: true } match)
        {
            var answer = HostAnswer.OfStatus(int.Parse(match.Groups["status"].ValueSpan, CultureInfo.InvariantCulture), message);

            // A token server's 404 is not the image's.
            return answer with
            {
                Outcome = answer.Outcome == HostOutcome.Missing ? HostOutcome.Refused : answer.Outcome,
                MayBePage = answer.Status is 403 or 404,
                IsFromLogin = words.Contains(ErrorTexts.LoginFailed, StringComparison.Ordinal),
            };
        }

        // The host has a layer that the probe asked for, and containerd finds it too large for a manifest.
        if (words.Contains(ErrorTexts.ManifestTooLarge, StringComparison.Ordinal))
        {
            return new HostAnswer(HostOutcome.Found, url);
        }

        // containerd 1 does not report a 404 if a later request fails: the one among the blobs, which the agent aborts.
        if (words.EndsWith(ErrorTexts.NotFoundSuffix, StringComparison.Ordinal)
            || error.Contains($"/blobs/{marker}", StringComparison.Ordinal))
        {
            return HostAnswer.OfStatus(404, $"{url}: 404 Not Found") with { MayBePage = true };
        }

        if (words.Contains(ErrorTexts.EmptyContent, StringComparison.Ordinal))
        {
            return new HostAnswer(HostOutcome.Found, $"{url}: an empty response") { MayBePage = true };
        }

        if (Array.Exists(s_denials, phrase => words.Contains(phrase, StringComparison.Ordinal)))
        {
            return HostAnswer.OfStatus(401, message) with { IsFromLogin = true };
        }

        return s_phrases.Where(row => words.Contains(row.Phrase, StringComparison.Ordinal))
            .Select(row => new HostAnswer(row.Outcome, message)).FirstOrDefault();
    }

    /// <summary>Removes the probe's made-up names, and the queries of URLs: those of a CDN carry signatures.</summary>
    private static string Describe(string error, string marker, string url)
    {
        var text = Query().Replace(Preamble().Replace(error, string.Empty), string.Empty).ReplaceLineEndings(" ");
        text = text.Contains(marker, StringComparison.Ordinal) && Status().Match(text) is { Success: true } match
            ? $"{url}: {text[match.Groups["status"].Index..]}"
            : text;
        return text.Length <= MaxMessageLength ? text : $"{text[..MaxMessageLength]}...";
    }

    [GeneratedRegex("""("[^"]*"|https?://\S+(?=: )|\S+@sha256:\w+)""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex QuotedOrUrl();

    [GeneratedRegex(ErrorTexts.VerifierPattern, RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Verifier();

    [GeneratedRegex("""\?[^\s"]*[^\s":]""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Query();

    [GeneratedRegex(ErrorTexts.StatusPattern, RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Status();

    [GeneratedRegex(ErrorTexts.PreamblePattern, RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Preamble();
}
