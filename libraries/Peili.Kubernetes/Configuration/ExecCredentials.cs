using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Exceptions;
using k8s.KubeConfigModels;
using Peili.Kubernetes.Serialization;
using Peili.Shared;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// Credentials that a program prints; kept until they expire or the server refuses them. KubernetesClient's own splits arguments at blanks, tells a plugin nothing of the
/// cluster, and runs it while the configuration is read.
/// </summary>
/// <param name="exec">The program.</param>
/// <param name="cluster">What it is told of the cluster, where it wants to know.</param>
/// <param name="time">The clock of credentials.</param>
/// <param name="place">Where the kubeconfig names it.</param>
internal sealed class ExecCredentials(ExternalExecution exec, ClusterConfiguration cluster, TimeProvider time, string place)
    : ICredentialSource, IDisposable
{
    private const string Kind = "ExecCredential";

    // Its arguments are not told: some hold secrets.
    private const string ByHand = "run it by hand, as it stands there";

    /// <summary>The versions of the protocol.</summary>
    public static IReadOnlyList<string> Versions { get; } = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"];

    private readonly SemaphoreSlim _running = new(1);
    private readonly LoginProgram _program = new(exec.Command, $"{place}: the credential plugin {exec.Command}", time)
    {
        InstallHint = exec.InstallHint?.ReplaceLineEndings(" ").Trim() ?? "See its installation instructions",
        FailureHint = ByHand,
    };

    private Credential? _current;
    private volatile ExecCredentialResponse.ExecStatus? _status;

    /// <summary>Whether the program may read the terminal, and so ask a person.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>What the cluster's entry has for credential plugins; null for nothing.</summary>
    public JsonNode? ClusterExtension { get; init; }

    /// <summary>The version of the protocol that the program speaks.</summary>
    public string ApiVersion => exec.ApiVersion;

    public async ValueTask<Credential> GetAsync(Credential? rejected, CancellationToken cancellationToken)
    {
        await _running.WaitAsync(cancellationToken);
        try
        {
            if (_current is null || ReferenceEquals(_current, rejected) || _status?.ExpirationTimestamp <= time.GetUtcNow())
            {
                var status = Check(await RunAsync(cancellationToken));
                _current = ToCredential(status);
                _status = status;
            }

            return _current;
        }
        finally
        {
            _running.Release();
        }
    }

    /// <summary>Returns the current credential as a plugin prints it.</summary>
    public async Task<string> PrintAsync(CancellationToken cancellationToken)
    {
        await GetAsync(rejected: null, cancellationToken);
        var current = _status!;
        var status = new JsonObject
        {
            ["token"] = current.Token?.Trim(),
            ["clientCertificateData"] = current.ClientCertificateData,
            ["clientKeyData"] = current.ClientKeyData,
        };
        return new JsonObject { ["apiVersion"] = ApiVersion, ["kind"] = Kind, ["status"] = status }.ToJsonString();
    }

    public void Dispose() => _running.Dispose();

    private Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in exec.EnvironmentVariables ?? [])
        {
            var name = variable?.GetValueOrDefault("name") ?? throw Wrong("has an entry in env without a name");
            variables[name] = variable.GetValueOrDefault("value") ?? "";
        }

        var spec = new JsonObject { ["interactive"] = IsInteractive };
        if (exec.ProvideClusterInfo)
        {
            spec["cluster"] = TellCluster();
        }

        var request = new JsonObject { ["apiVersion"] = exec.ApiVersion, ["kind"] = Kind, ["spec"] = spec };
        variables["KUBERNETES_EXEC_INFO"] = request.ToJsonString();
        return _program.RunAsync(exec.Arguments?.Select(argument => argument ?? "") ?? [], variables, IsInteractive, cancellationToken);
    }

    private JsonObject TellCluster()
    {
        var fields = cluster.DescribeServer();
        if (ClusterExtension is { } extension)
        {
            fields["config"] = extension.DeepClone();
        }

        return fields;
    }

    /// <summary>kubectl also accepts YAML.</summary>
    private static string ToJson(string output)
    {
        if (output.AsSpan().TrimStart().StartsWith('{'))
        {
            return output;
        }

        var yaml = new YamlStream();
        yaml.Load(new BoundedYamlParser(output));
        return yaml.Documents is [var first, ..] && ManifestYaml.ToJson(first.RootNode) is { } json ? json.ToJsonString() : output;
    }

    private ExecCredentialResponse.ExecStatus Check(string output)
    {
        try
        {
            var answer = JsonSerializer.Deserialize(ToJson(output), ModelJson.Default.ExecCredentialResponse);
            return answer switch
            {
                not { Kind: Kind } => throw Wrong($"printed something other than an ExecCredential: {ByHand}"),
                { ApiVersion: var version } when version != exec.ApiVersion => throw Wrong($"printed apiVersion {version}, must be {exec.ApiVersion}: update it, or make the kubeconfig anew"),
                { Status: null or { Token: null or "", ClientCertificateData: null or "" } } => throw Wrong("printed neither token nor certificate"),
                { Status: { } status } => status,
            };
        }
        catch (Exception exception) when (exception is JsonException or YamlException)
        {
            throw Wrong($"printed something other than an ExecCredential: {ByHand}", exception);
        }
    }

    private Credential ToCredential(ExecCredentialResponse.ExecStatus status)
    {
        var token = status.Token?.Trim() is { Length: > 0 } text ? text : null;
        if (token is not null && !Credential.IsToken(token))
        {
            throw Wrong("printed a token of several words");
        }

        try
        {
            return new Credential(
                token is null ? null : new AuthenticationHeaderValue("Bearer", token),
                status.ClientCertificateData is { Length: > 0 } chain ? ClientCertificate.Load(chain, status.ClientKeyData) : null);
        }
        catch (NotSupportedException exception)
        {
            throw Wrong($"printed an unsupported certificate: {exception.Message}", exception);
        }
        catch (CryptographicException exception)
        {
            throw Wrong($"printed a certificate or key that is none: {exception.Message}", exception);
        }
    }

    private KubeConfigException Wrong(string message, Exception? innerException = null) => _program.Failure(message, innerException);
}
