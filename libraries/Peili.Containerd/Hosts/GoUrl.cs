using System.Text.RegularExpressions;

namespace Peili.Containerd.Hosts;

/// <summary>URLs of hosts, as containerd reads them.</summary>
internal static partial class GoUrl
{
    /// <summary>The URL that requests go to; null if containerd refuses the host.</summary>
    /// <param name="host">The host as hosts.toml has it.</param>
    /// <param name="overridePath">Whether the path is used as it is.</param>
    public static string? Endpoint(string host, bool overridePath)
    {
        if (Parts().Match(WithScheme(host)) is not { Success: true } match)
        {
            return null;
        }

        var path = match.Groups["path"].Value;
        path = path.Length == 0 ? string.Empty : Clean(path);
        var suffix = overridePath || path.EndsWith("/v2", StringComparison.Ordinal) ? string.Empty : "/v2";
        return $"{match.Groups["scheme"].Value}://{match.Groups["authority"].Value}{path}{suffix}";
    }

    /// <summary>The host and port of a URL; null if containerd refuses it.</summary>
    public static string? Authority(string host) => Parts().Match(WithScheme(host)) is { Success: true } match ? match.Groups["authority"].Value : null;

    private static string WithScheme(string host) => host.StartsWith("http", StringComparison.Ordinal) ? host : $"https://{host}";

    /// <summary>Removes empty steps, <c>.</c> and <c>..</c>, and the slash at the end.</summary>
    private static string Clean(string path)
    {
        var steps = new List<string>();
        foreach (var step in path.Split('/').Where(step => step is not ("" or ".")))
        {
            if (step != "..")
            {
                steps.Add(step);
            }
            else if (steps.Count > 0)
            {
                steps.RemoveAt(steps.Count - 1);
            }
        }

        return $"/{string.Join('/', steps)}";
    }

    [GeneratedRegex(@"^(?<scheme>http[a-zA-Z0-9+.\-]*)://([^@/?#\[\]\x00-\x20\x7f]*@)?(?<authority>(\[[0-9a-fA-F:.%]+\]|[^\[\]\s/?#:""<>\\^`{|}\x00-\x1f\x7f%]*)(:[0-9]*)?)(?<path>/[^?#\x00-\x1f\x7f]*)?([?#][^\x00-\x1f\x7f]*)?$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Parts();
}
