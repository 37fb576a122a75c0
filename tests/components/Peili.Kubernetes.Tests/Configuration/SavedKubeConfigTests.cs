using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Exceptions;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.LocalCluster.Security;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>
/// Kubeconfigs as people, editors and clouds save them: each must lead to the server, with the caller's certificate or token. A server that does TLS alone stands in for an API server,
/// and scripts of their names for the clouds' plugins. PATH is the process's, so nothing else runs meanwhile.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class SavedKubeConfigTests : IAsyncLifetime
{
    private const string Plain = """
        apiVersion: v1
        kind: Config
        preferences: {}
        current-context: test
        clusters:
        - name: c
          cluster:
            certificate-authority: pki/ca.crt
            server: SERVER
        contexts:
        - name: test
          context:
            cluster: c
            user: u
        users:
        - name: u
          user:
            client-certificate: pki/u.crt
            client-key: ./pki/u.key

        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("peili-saved-").FullName;
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");
    private readonly CertificateAuthority _authority = new();
    private TlsServer _server = null!;
    private string _thumbprint = "";

    /// <summary>What became of the plain file by the time it was read.</summary>
    private Dictionary<string, Func<byte[]>> Habits => new()
    {
        ["plain"] = () => Bytes(Plain),
        ["byte order mark"] = () => [0xEF, 0xBB, 0xBF, .. Bytes(Plain)],
        ["Windows line ends"] = () => Bytes(Plain.ReplaceLineEndings("\r\n")),
        ["PowerShell's UTF-16"] = () => [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(Plain.ReplaceLineEndings("\r\n").Replace("SERVER", _server.Address.OriginalString, StringComparison.Ordinal))],
        ["tabs and blanks behind values"] = () => Bytes(Plain.Replace("SERVER", "SERVER \t", StringComparison.Ordinal).Replace("user: u\n", "user: u\t\n", StringComparison.Ordinal)),
        ["empty entries"] = () => Bytes(Plain.Replace("clusters:\n", "clusters:\n-\n- name: \"\"\n  cluster: {server: \"\"}\n", StringComparison.Ordinal)
            .Replace("users:\n", "extensions: null\nusers:\n- {name: other, user: null}\n", StringComparison.Ordinal)
            .Replace("user: u\n", "user: u\n    namespace: \"\"\n", StringComparison.Ordinal)),
        ["markers of documents"] = () => Bytes($"# mine\n---\n{Plain}---\n"),
        ["a server without its scheme"] = () => Bytes(Plain.Replace("SERVER", _server.Address.Authority, StringComparison.Ordinal)),
        ["no verification"] = () => Bytes(Plain.Replace("certificate-authority: pki/ca.crt", "insecure-skip-tls-verify: True", StringComparison.Ordinal)),
        ["data, in lines"] = () => Bytes(Plain
            .Replace("certificate-authority: pki/ca.crt", $"certificate-authority-data: {Data("pki/ca.crt")}", StringComparison.Ordinal)
            .Replace("client-certificate: pki/u.crt", $"client-certificate: /not/there\n    client-certificate-data: >-\n      {string.Join("\n      ", Data("pki/u.crt").Chunk(64).Select(line => new string(line)))}", StringComparison.Ordinal)
            .Replace("client-key: ./pki/u.key", $"client-key-data: {Convert.ToBase64String([0xEF, 0xBB, 0xBF, .. File.ReadAllBytes(At("pki/u.key"))])}", StringComparison.Ordinal)),
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await TlsServer.StartAsync(_authority);
        var (certificate, key) = _authority.Issue();
        Write("pki/ca.crt", Encoding.UTF8.GetBytes(_authority.Pem));
        Write("pki/u.crt", Encoding.UTF8.GetBytes(certificate.ReplaceLineEndings("\r\n")));
        Write("pki/u.key", Encoding.UTF8.GetBytes(key));
        using var read = X509Certificate2.CreateFromPem(certificate);
        _thumbprint = read.Thumbprint;
    }

    public async ValueTask DisposeAsync()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        await _server.DisposeAsync();
        _authority.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Whatever_an_editor_made_of_it_a_kubeconfig_leads_to_its_server()
    {
        foreach (var (habit, content) in Habits)
        {
            Write("config", content());
            (await AskAsync(KubeConfig.Load(At("config")))).Uid.ShouldBe(_thumbprint, habit);
        }

        // Clusters in one file, users and contexts in another; between them an empty file, one that is gone, and nothing at all.
        var users = Plain.IndexOf("contexts:", StringComparison.Ordinal);
        Write("clusters", Bytes(Plain[..users]));
        Write("users", Bytes(Plain[users..]));
        Write("empty", []);
        (await AskAsync(KubeConfig.LoadList($"{At("empty")}::{At("gone")}:{At("clusters")}:{At("users")}:"))).Uid.ShouldBe(_thumbprint);

        await using var proxy = new ForwardProxy("me:p@ss");
        Write("config", Bytes(Plain.Replace("server:", $"proxy-url: HTTP://me:p%40ss@127.0.0.1:{proxy.Port}\n    server:", StringComparison.Ordinal)));
        (await AskAsync(KubeConfig.Load(At("config")))).Uid.ShouldBe(_thumbprint);
        proxy.Tunnels.ShouldBe(1);
    }

    [Theory]
    [InlineData(
        "aws",
        """[ "$*" = "--region eu-north-1 eks get-token --cluster-name prod --output json" ] && [ "$AWS_PROFILE" = "my team" ]""",
        """
              apiVersion: client.authentication.k8s.io/v1beta1
              args:
              - --region
              - eu-north-1
              - eks
              - get-token
              - --cluster-name
              - prod
              - --output
              - json
              command: aws
              env:
              - name: AWS_PROFILE
                value: my team
        """)]
    [InlineData(
        "gke-gcloud-auth-plugin",
        """[ $# = 0 ] && grep -q '"certificate-authority-data"' <<<"$KUBERNETES_EXEC_INFO" """,
        """
              apiVersion: client.authentication.k8s.io/v1beta1
              command: gke-gcloud-auth-plugin
              installHint: Install gke-gcloud-auth-plugin for use with kubectl by following
                https://cloud.google.com/kubernetes-engine/docs/how-to/cluster-access-for-kubectl#install_plugin
              provideClusterInfo: true
        """)]
    [InlineData(
        "kubelogin",
        """[ "$1 $2 $3" = "get-token --environment AzurePublicCloud" ] && echo 'To sign in, open the page https://microsoft.com/devicelogin' >&2""",
        """
              apiVersion: client.authentication.k8s.io/v1beta1
              args: [get-token, --environment, AzurePublicCloud, --server-id, 6dae42f8-4368-4678-94ff-3960e28e3630, --login, devicecode]
              command: kubelogin
              env: null
              installHint: |2

                kubelogin is not installed which is required to connect to AAD enabled cluster.

                To learn more, please go to https://aka.ms/aks/kubelogin
              provideClusterInfo: false
        """)]
    [InlineData(
        "tolerant",
        """[ "$A" = b ] """,
        """
              apiVersion: client.authentication.k8s.io/v1beta1
              <<: {installHint: merged}
              command: tolerant
              env: [{name: A, value: b, valueFrom: {file: c}}]
              provideClusterInfo:
        """)]
    public async Task The_plugins_of_clouds_are_run_as_their_kubeconfigs_say(string plugin, string expects, string exec)
    {
        var user = Plain.IndexOf("    client-certificate:", StringComparison.Ordinal);
        Write("config", Bytes($"{Plain[..user]}    exec:\n{exec}\n"));

        Environment.SetEnvironmentVariable("PATH", At("bin"));
        var missing = await Should.ThrowAsync<KubeConfigException>(() => AskAsync(KubeConfig.Load(At("config"))));
        missing.Message.ShouldStartWith($"{At("config")}:19: users[0].user.exec: the credential plugin {plugin} is in no folder of PATH. ");
        missing.Message.ShouldNotContain('\n');

        Environment.SetEnvironmentVariable("PATH", $"{At("bin")}:{_path}");
        Write($"bin/{plugin}", Encoding.UTF8.GetBytes($$"""
            #!/bin/bash
            {{expects}} || exit 9
            echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1beta1","spec":{"interactive":false},"status":{"expirationTimestamp":"2099-01-01T00:00:00Z","token":"k8s-aws-v1.aHR0cHM6_-"} }'
            """));
        File.SetUnixFileMode(At($"bin/{plugin}"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        (await AskAsync(KubeConfig.Load(At("config")))).Labels!["authorization"].ShouldBe("Bearer k8s-aws-v1.aHR0cHM6_-");
    }

    private static async Task<ObjectMeta> AskAsync(KubeConfig config)
    {
        using var client = new ApiClient(ClusterConfiguration.Build(config));
        return (await client.GetAsync(ConfigMap.ResourceKind, new("n", "a"), Cancellation))!.Metadata;
    }

    private string At(string name) => Path.Combine(_directory, name);

    private string Data(string name) => Convert.ToBase64String(File.ReadAllBytes(At(name)));

    private byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text.Replace("SERVER", _server.Address.OriginalString, StringComparison.Ordinal));

    private void Write(string name, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllBytes(At(name), content);
    }
}
