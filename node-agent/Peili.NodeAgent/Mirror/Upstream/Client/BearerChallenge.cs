using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>A registry's request for a token (<c>WWW-Authenticate: Bearer realm=...,service=...,scope=...</c>).</summary>
/// <param name="Realm">The URL that issues it.</param>
/// <param name="Service">What it is for; null if the registry names nothing.</param>
/// <param name="Scopes">The rights that it is to have.</param>
internal sealed partial record BearerChallenge(Uri Realm, string? Service, IReadOnlyList<string> Scopes)
{
    /// <summary>The URL of a GET for the token.</summary>
    public Uri TokenUrl
    {
        get
        {
            List<string> query = Realm.Query.Length > 1 ? [Realm.Query[1..]] : [];
            if (Service is not null)
            {
                query.Add($"service={Uri.EscapeDataString(Service)}");
            }

            query.AddRange(Scopes.Select(scope => $"scope={Uri.EscapeDataString(scope)}"));
            return new UriBuilder(Realm) { Query = string.Join('&', query) }.Uri;
        }
    }

    /// <summary>Adds the right to pull a repository, as containerd does. Artifactory names no scope.</summary>
    public BearerChallenge For(string repository) =>
        this with { Scopes = [.. Scopes.Union([$"repository:{repository}:pull"], StringComparer.Ordinal).Order(StringComparer.Ordinal)] };

    /// <summary>Finds the challenge among those of an answer; null if there is none that can be met without credentials.</summary>
    public static BearerChallenge? Find(IEnumerable<AuthenticationHeaderValue> challenges)
    {
        foreach (var challenge in challenges.Where(challenge => challenge.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)))
        {
            var parts = Part().Matches(challenge.Parameter ?? string.Empty)
                .DistinctBy(match => match.Groups["name"].Value, StringComparer.OrdinalIgnoreCase)
                .ToDictionary(match => match.Groups["name"].Value, match => match.Groups["value"].Value, StringComparer.OrdinalIgnoreCase);
            if (Uri.TryCreate(parts.GetValueOrDefault("realm"), UriKind.Absolute, out var realm))
            {
                var scopes = parts.GetValueOrDefault("scope", string.Empty).Split(' ', StringSplitOptions.RemoveEmptyEntries);
                return new BearerChallenge(realm, parts.GetValueOrDefault("service"), scopes);
            }
        }

        return null;
    }

    /// <summary>The limit on a response's headers bounds its input.</summary>
    [GeneratedRegex(
        "(?<name>[a-z]+)=\"(?<value>[^\"]*)\"",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Part();
}
