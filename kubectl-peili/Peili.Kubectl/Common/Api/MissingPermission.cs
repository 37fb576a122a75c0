using System.Text.RegularExpressions;
using Peili.Crds;

namespace Peili.Kubectl.Common.Api;

/// <summary>Reads the missing permission from a refusal of the API server's authorizer.</summary>
internal static partial class MissingPermission
{
    public const string Manual = "docs/security.md#permissions-of-the-plugin";

    /// <summary>Returns what to ask for; null if no permission is missing, as when admission has refused the request.</summary>
    public static string? Advise(string refusal)
    {
        var match = Refusal().Match(refusal);
        if (!match.Success)
        {
            return null;
        }

        var verb = match.Groups["verb"].Value;
        var resource = match.Groups["resource"].Value;
        var group = match.Groups["group"].Value;
        var name = group.Length == 0 ? resource : $"{resource}.{group}";
        var scope = match.Groups["namespace"].Success ? $"in the namespace {match.Groups["namespace"].Value}" : "in the whole cluster";
        var source = group == CrdKinds.Group
            ? $"A ClusterRoleBinding to {RoleFor(verb, resource)} grants it"
            : $"{Manual} lists what each command needs";
        return $"Ask for the permission to {verb} {name} {scope}. {source}";
    }

    private static string RoleFor(string verb, string resource) => (verb, resource) switch
    {
        ("get" or "list" or "watch", _) => "peili-viewer",
        (_, "loadedimages") => "peili-image-loader",
        _ => "peili-editor",
    };

    [GeneratedRegex(
        """cannot (?<verb>[a-z]+) resource "(?<resource>[^"]+)" in API group "(?<group>[^"]*)"( in the namespace "(?<namespace>[^"]+)")?""",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Refusal();
}
