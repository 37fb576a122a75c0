using System.Text.Json.Serialization;

namespace Peili.Kubectl.Common;

/// <summary>Something to look at.</summary>
/// <param name="IsWrong">True if it makes the exit status 1; otherwise it is a note.</param>
/// <param name="What">What it is.</param>
/// <param name="Next">What to do about it; empty where nothing is to be done.</param>
internal sealed record Problem(bool IsWrong, string What, string Next)
{
    /// <summary>True if it is expected to end by itself, as a rollout does.</summary>
    [JsonIgnore]
    public bool IsWaiting { get; init; }

    /// <summary>One word for the column REASON of the nodes that have it; empty if no table shows it.</summary>
    [JsonIgnore]
    public string Reason { get; init; } = "";

    public static Problem Waiting(bool isWrong, string what) => new(isWrong, what, "kubectl peili status --watch") { IsWaiting = true };
}
