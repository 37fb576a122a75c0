using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Rest;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Commands;

/// <summary><c>peili-operator sync</c>: what Helm leaves to a hook of the chart when the RegistryMirrors in its values change.</summary>
internal static class SyncCommand
{
    private static readonly Option<string[]> s_release = new("--helm-release")
    {
        Description = "Helm release that owns the RegistryMirrors.",
        HelpName = "NAMESPACE/NAME",
        Required = true,
        CustomParser = result =>
        {
            if (result.Tokens[0].Value.Split('/') is [{ Length: > 0 }, { Length: > 0 }] release)
            {
                return release;
            }

            result.AddError($"--helm-release must be NAMESPACE/NAME, not \"{result.Tokens[0].Value}\"");
            return null;
        },
    };

    private static readonly Option<JsonObject> s_mirrors = new("--registry-mirrors")
    {
        Description = "RegistryMirrors in the values of the release, as JSON: a map from name to spec.",
        HelpName = "JSON",
        Required = true,
        CustomParser = result =>
        {
            try
            {
                if (JsonNode.Parse(result.Tokens[0].Value) is JsonObject mirrors)
                {
                    return mirrors;
                }
            }
            catch (JsonException)
            {
                // Said below.
            }

            result.AddError("--registry-mirrors must be a JSON object, such as {\"default\":{}}");
            return null;
        },
    };

    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description = "Complete a `helm rollback` to the revision that created the RegistryMirrors, instead of an upgrade.",
    };

    public static Command Create()
    {
        var command = new Command(
            "sync",
            "Complete a `helm upgrade`. Updates and deletes RegistryMirrors that were created when the chart was installed. "
            + "The Helm chart does it automatically.")
        {
            ApiServerOptions.KubeConfig, ApiServerOptions.Context, s_release, s_mirrors, s_rollback,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var client = new ApiClient(ApiServerOptions.Read(parsed));
            var release = parsed.GetRequiredValue(s_release);
            await new HelmMirrors(client, release[0], release[1])
                .SyncAsync(parsed.GetRequiredValue(s_mirrors), parsed.GetValue(s_rollback), Console.Out, cancellationToken);
            return 0;
        });
        return command;
    }
}
