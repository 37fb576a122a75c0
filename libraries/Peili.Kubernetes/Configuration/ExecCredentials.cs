using System.ComponentModel;
using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Exceptions;
using k8s.KubeConfigModels;
using Peili.Kubernetes.Serialization;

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
    private const int MaxOutput = 1024 * 1024;

    // Some plugins send a person to a browser, who has to look for a telephone there.
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>The versions of the protocol.</summary>
    public static IReadOnlyList<string> Versions { get; } = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"];

    private readonly SemaphoreSlim _running = new(1);
    private Credential? _current;
    private DateTimeOffset? _expires;

    private string InstallHint => exec.InstallHint?.ReplaceLineEndings(" ").Trim() ?? "See its installation instructions";

    public async ValueTask<Credential> GetAsync(Credential? rejected, CancellationToken cancellationToken)
    {
        await _running.WaitAsync(cancellationToken);
        try
        {
            if (_current is null || ReferenceEquals(_current, rejected) || _expires <= time.GetUtcNow())
            {
                var status = Check(await RunAsync(cancellationToken));
                (_current, _expires) = (ToCredential(status), status.ExpirationTimestamp);
            }

            return _current;
        }
        finally
        {
            _running.Release();
        }
    }

    public void Dispose() => _running.Dispose();

    private async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using var process = Start();
        try
        {
            process.StandardInput.Close();
            var output = await ReadAsync(process.StandardOutput, either.Token);
            await process.WaitForExitAsync(either.Token);
            return process.ExitCode == 0 ? output : throw Wrong($"ended with status {process.ExitCode}: {ByHand}");
        }
        catch (OperationCanceledException exception) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Wrong($"took more than {s_timeout.TotalSeconds:F0} s: {ByHand}", exception);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    // Standard error is the caller's: what a plugin has to say to a person gets there.
    private Process Start()
    {
        var start = new ProcessStartInfo(Find(exec.Command), exec.Arguments?.Select(argument => argument ?? "") ?? [])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        foreach (var variable in exec.EnvironmentVariables ?? [])
        {
            var name = variable?.GetValueOrDefault("name") ?? throw Wrong("has an entry in env without a name");
            start.Environment[name] = variable.GetValueOrDefault("value") ?? "";
        }

        var spec = new JsonObject { ["interactive"] = false };
        if (exec.ProvideClusterInfo)
        {
            spec["cluster"] = TellCluster();
        }

        start.Environment["KUBERNETES_EXEC_INFO"] = new JsonObject { ["apiVersion"] = exec.ApiVersion, ["kind"] = Kind, ["spec"] = spec }.ToJsonString();
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception exception)
        {
            throw Wrong($"cannot be started: {exception.Message}. {InstallHint}", exception);
        }
    }

    // Process would first take a program of this name from the folder that the caller happens to be in.
    private string Find(string command) =>
        command.Contains('/', StringComparison.Ordinal) ? command
        : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Where(Path.IsPathRooted).Select(folder => Path.Combine(folder, command)).FirstOrDefault(File.Exists)
            ?? throw Wrong($"is in no folder of PATH. {InstallHint}");

    private async Task<string> ReadAsync(StreamReader output, CancellationToken cancellationToken)
    {
        var buffer = new char[MaxOutput + 1];
        var length = await output.ReadBlockAsync(buffer, cancellationToken);
        return length <= MaxOutput ? new string(buffer, 0, length) : throw Wrong($"printed more than {MaxOutput} characters");
    }

    private JsonObject TellCluster()
    {
        var fields = new Dictionary<string, JsonNode?>
        {
            ["server"] = cluster.Host,
            ["tls-server-name"] = cluster.TlsServerName,
            ["certificate-authority-data"] =
                ServerTrust.PemOf(cluster) is { } pem ? Convert.ToBase64String(Encoding.UTF8.GetBytes(pem)) : null,
            ["proxy-url"] = cluster.ProxyUrl?.OriginalString,
            ["insecure-skip-tls-verify"] = cluster.SkipTlsVerify ? true : null,
        };
        return new JsonObject(fields.Where(field => field.Value is not null));
    }

    private ExecCredentialResponse.ExecStatus Check(string output)
    {
        try
        {
            var answer = JsonSerializer.Deserialize(output, ModelJson.Default.ExecCredentialResponse);
            return answer switch
            {
                not { Kind: Kind } => throw Wrong($"printed something else than an ExecCredential: {ByHand}"),
                { ApiVersion: var version } when version != exec.ApiVersion => throw Wrong($"printed apiVersion {version}, must be {exec.ApiVersion}: update it, or make the kubeconfig anew"),
                { Status: null or { Token: null or "", ClientCertificateData: null or "" } } => throw Wrong("printed neither token nor certificate"),
                { Status: { } status } => status,
            };
        }
        catch (JsonException exception)
        {
            throw Wrong($"printed something else than an ExecCredential: {ByHand}", exception);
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
                status.ClientCertificateData is { Length: > 0 } certificate ? X509Certificate2.CreateFromPem(certificate, status.ClientKeyData) : null);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw Wrong($"printed a certificate or key that is none: {exception.Message}", exception);
        }
    }

    private KubeConfigException Wrong(string message, Exception? innerException = null) => new($"{place}: the credential plugin {exec.Command} {message}", innerException);
}
