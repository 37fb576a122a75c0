using System.CommandLine;
using Peili.Shared;

namespace Peili.Kubectl.Commands;

/// <summary>The options that <c>install</c>, <c>uninstall</c> and <c>load</c> share.</summary>
internal static class SetupOptions
{
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromMinutes(5);

    public static Option<bool> DryRun { get; } = new("--dry-run") { Description = "Print the changes, and make none." };

    public static Option<TimeSpan?> Timeout { get; } =
        CreateTimeout("Maximum time to wait without progress, such as 90s or 10m (default: 5m).");

    /// <summary>Creates an option <c>--timeout</c> that takes a positive duration.</summary>
    public static Option<TimeSpan?> CreateTimeout(string description) => new("--timeout")
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result =>
        {
            if (!GoDuration.TryParse(result.Tokens[0].Value, out var duration) || duration <= TimeSpan.Zero)
            {
                result.AddError($"--timeout must be a positive duration, such as 90s or 10m, not \"{result.Tokens[0].Value}\"");
            }

            return duration;
        },
    };

    public static TimeSpan TimeoutOf(ParseResult parsed) => parsed.GetValue(Timeout) ?? s_defaultTimeout;
}
