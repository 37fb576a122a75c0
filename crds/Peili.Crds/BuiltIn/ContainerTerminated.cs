using System.Text.Json.Serialization;

namespace Peili.Crds.BuiltIn;

/// <summary>How a container ended.</summary>
internal sealed record ContainerTerminated
{
    public int ExitCode { get; init; }

    public string? Reason { get; init; }

    /// <summary>The end of the container's log, if it failed.</summary>
    public string? Message { get; init; }

    /// <summary>Why it ended: the program's own last error, else the runtime's, else the exit status.</summary>
    [JsonIgnore]
    public string Cause => Reason switch
    {
        "OOMKilled" => "it was killed at its memory limit; raise resources.limits.memory",
        "StartError" or "ContainerCannotRun" => $"the container runtime cannot start it: {Message}",
        _ => Message?.Split('\n').LastOrDefault(line => line.StartsWith("peili-", StringComparison.Ordinal))?.TrimEnd('.', '\r', ' ')
            ?? $"exit status {ExitCode}",
    };
}
