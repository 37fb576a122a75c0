using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using Peili.Kubernetes.Rest;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Commands;

/// <summary><c>peili-operator sync</c>: what Helm leaves to a hook of the chart when the RegistryMirrors in its values change.</summary>
internal static class SyncCommand
{
    private static readonly TimeSpan s_crdTimeout = TimeSpan.FromMinutes(2);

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

    private static readonly Option<JsonElement> s_mirrors = new("--registry-mirrors")
    {
        Description = "RegistryMirrors in the values of the release, as JSON: a map from name to spec.",
        HelpName = "JSON",
        Required = true,
        CustomParser = result => ParseMaps(result, "--registry-mirrors must be a JSON object, such as {\"default\":{}}"),
    };

    private static readonly Option<JsonElement?> s_metadata = new("--metadata")
    {
        Description = "Labels and annotations of each RegistryMirror, as JSON.",
        HelpName = "JSON",
        CustomParser = result => ParseMaps(result, "--metadata must be a JSON object, such as {\"labels\":{}}"),
    };

    private static readonly Option<bool> s_create = new("--create")
    {
        Description = "Also create missing RegistryMirrors. For the revision that installs the CRDs, and for a rollback to it.",
    };

    private static readonly Option<bool> s_prepare = new("--prepare")
    {
        Description = "Only prepare an upgrade: hand the fields in the values over to Helm, and remove those that left the values.",
    };

    public static Command Create()
    {
        var command = new Command(
            "sync",
            "Make the RegistryMirrors of a Helm release match its values. Fields that the values do not name are kept. "
            + "The Helm chart does it automatically.")
        {
            ApiServerOptions.KubeConfig, ApiServerOptions.Context, s_release, s_mirrors, s_metadata, s_create, s_prepare,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var client = new ApiClient(ApiServerOptions.Read(parsed));
        var release = parsed.GetRequiredValue(s_release);
        var values = new HelmValues(release[0], release[1], parsed.GetRequiredValue(s_mirrors), parsed.GetValue(s_metadata));
        var mirrors = new HelmMirrors(client, values, Console.Out);
        if (parsed.GetValue(s_prepare))
        {
            await mirrors.PrepareAsync(cancellationToken);
            return 0;
        }

        var createsMirrors = parsed.GetValue(s_create);
        if (createsMirrors)
        {
            await WaitCommand.RunAsync(client, TimeProvider.System, s_crdTimeout, cancellationToken);
        }

        await mirrors.SyncAsync(createsMirrors, cancellationToken);
        return 0;
    }

    /// <summary>Parses a JSON object whose values are objects.</summary>
    private static JsonElement ParseMaps(ArgumentResult result, string error)
    {
        try
        {
            var json = JsonElement.Parse(result.Tokens[0].Value);
            if (json.ValueKind != JsonValueKind.Object
                || json.EnumerateObject().Any(entry => entry.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null)))
            {
                result.AddError(error);
            }

            return json;
        }
        catch (JsonException)
        {
            result.AddError(error);
            return default;
        }
    }
}
