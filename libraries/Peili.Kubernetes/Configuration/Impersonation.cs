using System.Net.Http.Headers;

namespace Peili.Kubernetes.Configuration;

/// <summary>As whom a caller acts.</summary>
public sealed record Impersonation
{
    /// <summary>The user's name.</summary>
    public required string User { get; init; }

    /// <summary>The user's uid.</summary>
    public string? Uid { get; init; }

    /// <summary>The user's groups.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>More about the user.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Extra { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    internal void AddTo(HttpRequestHeaders headers)
    {
        Add("User", [User]);
        Add("Uid", Uid is null ? [] : [Uid]);
        Add("Group", Groups);
        foreach (var (name, values) in Extra)
        {
            Add($"Extra-{Uri.EscapeDataString(name)}", values);
        }

        void Add(string name, IReadOnlyList<string> values)
        {
            if (values.Count > 0)
            {
                headers.TryAddWithoutValidation($"Impersonate-{name}", values);
            }
        }
    }
}
