using System.CommandLine;
using Peili.Kubernetes.Rest;
using Peili.Operator.Mirror.RegistryMirrors;
using Peili.Shared;

namespace Peili.Operator.Commands;

/// <summary><c>peili-operator release</c>: what has to be done before the operator goes.</summary>
internal static class ReleaseCommand
{
    private const string DefaultTimeout = "10m";
    private static readonly Option<TimeSpan?> s_timeout = DurationOption.Timeout(DefaultTimeout);

    private static readonly Option<string?> s_helmRelease = new("--helm-release")
    {
        Description = "Helm release that must be uninstalling. Otherwise nothing is deleted and the exit status is 1, unless the ConfigMap peili-release exists in its namespace. "
            + "Protects against a Job that was applied with a rendered chart.",
        HelpName = "NAMESPACE/NAME",
    };

    public static Command Create()
    {
        var command = new Command(
            "release",
            "Delete all RegistryMirrors, and wait until the operator has restored their nodes. "
            + "Run this before you remove the operator; the Helm chart does it automatically.")
        {
            ApiServerOptions.KubeConfig, ApiServerOptions.Context, s_timeout, s_helmRelease,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var client = new ApiClient(ApiServerOptions.Read(parsed));
            if (parsed.GetValue(s_helmRelease) is { } release)
            {
                await new UninstallConfirmation(client).RequireAsync(release, cancellationToken);
            }

            await new MirrorRemoval(client, TimeProvider.System, Console.Out).RunAsync(parsed.GetValue(s_timeout) ?? GoDuration.Parse(DefaultTimeout), cancellationToken);
            return 0;
        });
        return command;
    }
}
