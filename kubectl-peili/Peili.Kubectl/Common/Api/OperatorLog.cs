using System.Text;
using System.Text.RegularExpressions;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Api;

/// <summary>Reads why a running operator is not ready. Without the API server, it can report that only in its log.</summary>
internal static partial class OperatorLog
{
    /// <summary>Returns the cause and its remedy; null if there is none. A log that cannot be read is added to the unread.</summary>
    public static async Task<string?> FindConnectionFaultAsync(
        Installation installation,
        IEnumerable<Pod> pods,
        ICollection<string> unread,
        DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        var unready = pods.Where(pod => pod is { IsReady: false, IsOnLostNode: false, Metadata.DeletionTimestamp: null })
            .Where(pod => !PodStartup.IsInProgress(pod, now));
        if (unready.FirstOrDefault(pod => PodStartup.RunningSince(pod) is not null) is not { } running)
        {
            return null;
        }

        try
        {
            var options = new LogOptions { Container = "operator", TailLines = 50 };
            var log = await installation.Client.ReadLogAsync(running.Key, options, cancellationToken);
            return FindConnectionFault(Encoding.UTF8.GetString(log.GetValueOrDefault().Span));
        }
        catch (ApiException exception)
        {
            unread.Add($"the operator's log: {exception.Message}");
            return null;
        }
    }

    /// <summary>Reads logfmt and JSON. The watches fail in random order, so their errors are sorted to keep the text the same.</summary>
    public static string? FindConnectionFault(string log)
    {
        var error = FailedWatch().Matches(log).Select(match => Regex.Unescape(match.Groups["error"].Value)).Min(StringComparer.Ordinal);
        return error is null ? null : $"cannot connect to the API server: {error.TrimEnd('.')}. {Advise(error)}";
    }

    private static string Advise(string error)
    {
        if (error.Contains("certificate", StringComparison.OrdinalIgnoreCase))
        {
            return "Check the API server's certificate against the CA in the ConfigMap kube-root-ca.crt";
        }

        return error.Contains("forbidden", StringComparison.OrdinalIgnoreCase)
            ? "Restore the operator's roles and their bindings"
            : "Check that pods can use the Service kubernetes: the pod network, kube-proxy, NetworkPolicies and the ServiceAccount";
    }

    [GeneratedRegex(
        """Watch of the API server failed, retrying in [0-9.]+ s: (GET \S+: )?(?<error>([^"\\\n]|\\["\\nrt]|\\u[0-9a-fA-F]{4})+)""",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex FailedWatch();
}
