using System.Text.Json.Nodes;
using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// Passes the result of a credential plugin on to a kubectl that this process starts, so that nobody logs in twice. kubectl gets a
/// temporary kubeconfig whose plugin prints the credential from its environment. No file and no command line has a secret.
/// </summary>
public sealed class KubectlLogin : IDisposable
{
    private const string CredentialVariable = "KUBECTL_EXEC_CREDENTIAL";
    private const string Name = "login";

    private readonly string _folder;
    private readonly Dictionary<string, string> _variables;

    private KubectlLogin(string folder, Dictionary<string, string> variables)
    {
        _folder = folder;
        _variables = variables;
    }

    /// <summary>The file for kubectl's <c>--kubeconfig</c>. It exists until this is disposed.</summary>
    public string KubeConfigPath => Path.Combine(_folder, "config");

    /// <summary>Additions to kubectl's environment.</summary>
    public IReadOnlyDictionary<string, string> Variables => _variables;

    /// <summary>Returns null if kubectl has to use the user's kubeconfig: it has no plugin, or no temporary file can be written.</summary>
    /// <exception cref="KubeConfigException">The login has failed.</exception>
    public static async Task<KubectlLogin?> CreateAsync(ClusterConfiguration configuration, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        if (configuration.TokenProvider is not ExecCredentials plugin)
        {
            return null;
        }

        var variables = new Dictionary<string, string> { [CredentialVariable] = await plugin.PrintAsync(cancellationToken) };
        var cluster = configuration.DescribeServer();
        if (configuration.ProxyUrl is { UserInfo.Length: > 0 } proxy)
        {
            // Its password must stay out of the file too.
            cluster.Remove("proxy-url");
            variables["HTTPS_PROXY"] = proxy.OriginalString;
            variables["NO_PROXY"] = "";
            variables["no_proxy"] = "";
        }

        var kubeConfig = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["current-context"] = Name,
            ["contexts"] = ListOf("context", new JsonObject { ["cluster"] = Name, ["user"] = Name }),
            ["clusters"] = ListOf("cluster", cluster),
            ["users"] = ListOf("user", DescribeUser(plugin.ApiVersion, configuration.Impersonation)),
        };
        return TryWrite(kubeConfig, variables);
    }

    /// <summary>Deletes the kubeconfig. kubectl reads it only at its start.</summary>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static KubectlLogin? TryWrite(JsonObject kubeConfig, Dictionary<string, string> variables)
    {
        KubectlLogin? login = null;
        try
        {
            login = new KubectlLogin(Directory.CreateTempSubdirectory("peili-login-").FullName, variables);
            File.WriteAllText(login.KubeConfigPath, kubeConfig.ToJsonString());
            return login;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A job in a read-only container: its plugin asks nothing, and kubectl can run it again.
            login?.Dispose();
            return null;
        }
    }

    private static JsonObject DescribeUser(string apiVersion, Impersonation? impersonation)
    {
        var exec = new JsonObject
        {
            ["apiVersion"] = apiVersion,
            ["interactiveMode"] = "Never",

            // printf is built into the shell, so no process has the credential as an argument.
            ["command"] = "/bin/sh",
            ["args"] = new JsonArray("-c", $"printf %s \"${CredentialVariable}\""),
        };
        var user = new JsonObject { ["exec"] = exec };
        if (impersonation is not null)
        {
            user["as"] = impersonation.User;
            user["as-uid"] = impersonation.Uid;
            user["as-groups"] = ToArray(impersonation.Groups);
            user["as-user-extra"] = new JsonObject(
                impersonation.Extra.Select(extra => KeyValuePair.Create<string, JsonNode?>(extra.Key, ToArray(extra.Value))));
        }

        return user;
    }

    private static JsonArray ListOf(string kind, JsonObject entry) => new(new JsonObject { ["name"] = Name, [kind] = entry });

    private static JsonArray ToArray(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);
}
