using System.Text.RegularExpressions;

namespace Peili.Walk.Tests.Support;

internal static partial class KubeConfig
{
    /// <summary>Returns a node's kubeconfig with the address at which this machine reaches the API server.</summary>
    public static string WithServer(string kubeConfig, string endPoint) => Server().Replace(kubeConfig, $"server: https://{endPoint}");

    [GeneratedRegex(@"server: https://\S+", RegexOptions.NonBacktracking)]
    private static partial Regex Server();
}
