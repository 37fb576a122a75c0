using System.CommandLine;
using System.CommandLine.Parsing;
using Peili.NodeAgent.Common.Configuration;
using Peili.Shared;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>The options of <c>serve</c> about requests to the upstream registries.</summary>
internal static class UpstreamArguments
{
    private static readonly TimeSpan s_minSilenceTimeout = TimeSpan.FromSeconds(1);

    private static readonly Option<Word<bool>> s_pullCredentials = WordOption.Create(
        "--pull-credentials",
        "Obtain the credentials of a pull from containerd and ask the registry with them (Use), or ask anonymously (Ignore).",
        true,
        ("Use", true), ("Ignore", false));

    private static readonly Option<TimeSpan?> s_silenceTimeout = new("--silence-timeout")
    {
        Description = "Time after which a registry that does not respond at all counts as down, from 1s to 30s (default: 30s).",
        HelpName = "DURATION",
        CustomParser = ParseSilenceTimeout,
    };

    private static readonly Option<string[]> s_nodeCredentials = CreateGroups(
        "--node-credentials",
        "Registry or repository that every pod gets in an outage, without a grant. "
            + "The agent finds the node's own credentials without this option (repeatable).");

    private static readonly Option<string[]> s_reportPulls = CreateGroups(
        "--report-pulls",
        "Registry or repository that sees a GET of the manifest for each pull, and not only for one in six hours (repeatable).");

    public static IReadOnlyList<Option> All { get; } = [s_pullCredentials, s_silenceTimeout, s_nodeCredentials, s_reportPulls];

    public static UpstreamOptions Bind(ParseResult parsed) => new()
    {
        UsesPullCredentials = parsed.GetRequiredValue(s_pullCredentials).Value,
        SilenceTimeout = parsed.GetValue(s_silenceTimeout) ?? UpstreamOptions.MaxSilenceTimeout,
        NodeCredentials = parsed.GetValue(s_nodeCredentials) ?? [],
        ReportPulls = parsed.GetValue(s_reportPulls) ?? [],
    };

    /// <summary>Creates an option that lists registries and repositories.</summary>
    public static Option<string[]> CreateGroups(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "HOST[/PATH]",
        CustomParser = result => [.. result.Tokens.Select(token => ParseGroup(result, token.Value))],
    };

    private static string ParseGroup(ArgumentResult result, string text)
    {
        if (RepositoryPrefix.Normalize(text) is { } group)
        {
            return group;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be a registry or a repository, such as registry.k8s.io or docker.io/library, "
            + $"without scheme, tag and digest, not \"{text}\"");
        return text;
    }

    private static TimeSpan? ParseSilenceTimeout(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (GoDuration.TryParse(text, out var timeout) && timeout >= s_minSilenceTimeout && timeout <= UpstreamOptions.MaxSilenceTimeout)
        {
            return timeout;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be a duration from 1s to 30s, such as 10s, not \"{text}\"");
        return null;
    }
}
