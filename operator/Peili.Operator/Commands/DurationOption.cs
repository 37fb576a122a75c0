using System.CommandLine;
using Peili.Shared;

namespace Peili.Operator.Commands;

/// <summary>Options whose value is a positive duration.</summary>
internal static class DurationOption
{
    /// <summary>The option <c>--timeout</c>.</summary>
    /// <param name="standard">The default, for the help.</param>
    public static Option<TimeSpan?> Timeout(string standard) =>
        Create("--timeout", $"Timeout, such as 30s or 10m (default: {standard}). After it, the exit status is 1.");

    public static Option<TimeSpan?> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result =>
        {
            if (GoDuration.TryParse(result.Tokens[0].Value, out var duration) && duration > TimeSpan.Zero)
            {
                return duration;
            }

            result.AddError($"{name} must be a duration greater than 0s, such as 30s or 10m, not \"{result.Tokens[0].Value}\"");
            return null;
        },
    };
}
