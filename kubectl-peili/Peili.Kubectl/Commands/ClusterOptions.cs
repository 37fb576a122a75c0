using System.CommandLine;
using k8s.Exceptions;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Shared;

namespace Peili.Kubectl.Commands;

/// <summary>The options that every command has, named and meant as kubectl's are.</summary>
internal static class ClusterOptions
{
    /// <summary>The namespace of an installation with default settings.</summary>
    public const string DefaultNamespace = Installation.DefaultNamespace;

    private static readonly Option<string?> s_kubeConfig = new("--kubeconfig")
    {
        Description = "kubeconfig file (default: KUBECONFIG, else ~/.kube/config).",
        HelpName = "FILE",
        Recursive = true,
    };

    private static readonly Option<string?> s_context = new("--context")
    {
        Description = "Context of the kubeconfig (default: the current context).",
        HelpName = "NAME",
        Recursive = true,
    };

    private static readonly Option<string?> s_namespace = new("--namespace", "-n")
    {
        Description = $"Namespace of the installation (default: the operator's; for install and uninstall, {DefaultNamespace}). "
            + "For pulls --pod: namespace of the pod. "
            + "For coverage: namespace of the workloads (default: that of the context).",
        HelpName = "NAME",
        Recursive = true,
    };

    private static readonly Option<TimeSpan> s_timeout = new("--request-timeout")
    {
        Description = "Timeout of a single request, such as 5s or 1m. 0 selects the default of 30s.",
        HelpName = "DURATION",
        Recursive = true,
        CustomParser = result =>
        {
            if (GoDuration.TryParse(result.Tokens[0].Value, out var duration))
            {
                return duration;
            }

            result.AddError($"--request-timeout must be a duration, such as 500ms, 5s or 1m30s, not \"{result.Tokens[0].Value}\"");
            return default;
        },
    };

    static ClusterOptions() => s_context.CompletionSources.Add(Completion.Of(parsed => ContextNames(parsed.GetValue(s_kubeConfig))));

    public static IReadOnlyList<Option> All { get; } = [s_kubeConfig, s_context, s_namespace, s_timeout];

    /// <summary>The installation that the options name. Nothing is asked yet.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="longest">A bound of requests that is tighter than the one that the options name; null for none.</param>
    /// <param name="inNamespace">The installation's namespace, if <c>--namespace</c> means another one.</param>
    /// <exception cref="KubeConfigException">The kubeconfig or its context is missing or wrong.</exception>
    public static Installation Connect(ParseResult parsed, TimeSpan? longest = null, string? inNamespace = null)
    {
        var (file, context, timeout) = (parsed.GetValue(s_kubeConfig), parsed.GetValue(s_context), parsed.GetValue(s_timeout));
        var configuration = file is null
            ? ClusterConfiguration.BuildDefaultConfig(context)
            : ClusterConfiguration.Build(KubeConfig.Load(file), context);
        var options = new ApiClientOptions { UserAgent = $"kubectl-peili/{PluginVersion.Current}" };
        timeout = timeout > TimeSpan.Zero ? timeout : options.Timeout;
        return new Installation(
            new ApiClient(configuration, options with { Timeout = longest < timeout ? longest.Value : timeout }),
            configuration,
            inNamespace ?? NamespaceOf(parsed) ?? DefaultNamespace,
            [.. file is null ? [] : new[] { "--kubeconfig", file }, .. context is null ? [] : new[] { "--context", context }]);
    }

    /// <summary>Connects, and looks up the installation's namespace.</summary>
    /// <exception cref="WrongNamespaceException"><c>--namespace</c> names another one.</exception>
    public static async Task<Installation> DiscoverAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var installation = Connect(parsed);
        try
        {
            if (NamespaceOf(parsed) is null)
            {
                await installation.DiscoverNamespaceAsync(cancellationToken);
            }
            else
            {
                await installation.VerifyNamespaceAsync(s_namespace.Name, cancellationToken);
            }

            return installation;
        }
        catch
        {
            installation.Dispose();
            throw;
        }
    }

    /// <summary>Returns the value of <c>--namespace</c>; null if it is unset or empty.</summary>
    public static string? NamespaceOf(ParseResult parsed) => parsed.GetValue(s_namespace) is { Length: > 0 } name ? name : null;

    private static IEnumerable<string> ContextNames(string? file) => (file is null ? KubeConfig.LoadDefault() : KubeConfig.Load(file))?.ContextNames ?? [];
}
