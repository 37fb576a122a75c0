using System.Text.RegularExpressions;

namespace Peili.Kubernetes.Configuration;

/// <summary>kubectl's file of preferences.</summary>
public static partial class Kuberc
{
    /// <summary>The file that kubectl reads. With <c>KUBERC=off</c> it is one that does not exist.</summary>
    public static string Location => Environment.GetEnvironmentVariable("KUBERC") is { Length: > 0 } named
        ? named
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".kube", "kuberc");

    /// <summary>Returns true if the file may keep kubectl from running a credential plugin. A wrong true costs a second login.</summary>
    public static bool RestrictsPlugins(string file) => File.Exists(file) && Policy().IsMatch(File.ReadAllText(file));

    [GeneratedRegex(@"credentialPluginPolicy\W+(?:Allowlist|DenyAll)", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Policy();
}
