using System.Text.Json.Nodes;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Tests.Support;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;
using Peili.TestSupport.Kubernetes;

namespace Peili.Kubernetes.Tests.Configuration;

/// <summary>The real kubectl uses the login that this process has made, on the real API server.</summary>
[Tier(Tier.E2E)]
public sealed class KubectlLoginTests(SharedApiServer shared) : ServerTest(shared)
{
    [Theory]
    [InlineData("v1", "token")]
    [InlineData("v1beta1", "token")]
    [InlineData("v1", "certificate")]
    public async Task Kubectl_acts_as_the_same_user_without_a_second_login(string version, string kind)
    {
        Assert.SkipWhen(Kubectl.WhyNot is not null, Kubectl.WhyNot ?? "");
        using var directory = new TestDirectory();
        var status = kind == "token" ? new JsonObject { ["token"] = ControlPlane.Token } : await ReadCertificateAsync();
        var configuration = Configure(directory, version, status);
        using var client = new ApiClient(configuration, new ApiClientOptions());
        await client.GetVersionAsync(Cancellation);

        string file;
        using (var login = (await KubectlLogin.CreateAsync(configuration, Cancellation)).ShouldNotBeNull())
        {
            file = login.KubeConfigPath;
            var variables = login.Variables.Select(variable => $"{variable.Key}={variable.Value}");
            var user = await Command.RunAsync("env", [.. variables, "kubectl", $"--kubeconfig={file}", "auth", "whoami"], "", Cancellation);

            user.OutputOrThrow("kubectl").ShouldMatch(@"(?s)Username +reader\n.*\[team .*scope +\[images\]");
            var text = await File.ReadAllTextAsync(file, Cancellation);
            text.ShouldNotContain(ControlPlane.Token);
            text.ShouldNotContain("PRIVATE KEY");
        }

        (await File.ReadAllLinesAsync(directory.PathOf("logins"), Cancellation)).Length.ShouldBe(1);
        File.Exists(file).ShouldBeFalse();
    }

    [Fact]
    public async Task The_password_of_a_proxy_stays_out_of_the_file()
    {
        using var directory = new TestDirectory();
        var configuration = Configure(directory, "v1", new JsonObject { ["token"] = "any" });
        configuration.ProxyUrl = new Uri("http://name:MARKER@proxy.test:3128");

        using var login = (await KubectlLogin.CreateAsync(configuration, Cancellation)).ShouldNotBeNull();

        (await File.ReadAllTextAsync(login.KubeConfigPath, Cancellation)).ShouldNotContain("MARKER");
        login.Variables["HTTPS_PROXY"].ShouldBe("http://name:MARKER@proxy.test:3128");
    }

    private async Task<JsonObject> ReadCertificateAsync()
    {
        const string user = "jsonpath={.users[0].user['client-certificate-data','client-key-data']}";
        var data = await new Kubectl(ControlPlane.KubeConfig).RunAsync("config", "view", "--raw", "-o", user);
        var pems = Array.ConvertAll(data.Split(' '), text => System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(text)));
        return new JsonObject { ["clientCertificateData"] = pems[0], ["clientKeyData"] = pems[1] };
    }

    /// <summary>The plugin adds a line to the file logins each time it runs.</summary>
    private ClusterConfiguration Configure(TestDirectory directory, string version, JsonObject status)
    {
        var apiVersion = $"client.authentication.k8s.io/{version}";
        var credential = new JsonObject { ["apiVersion"] = apiVersion, ["kind"] = "ExecCredential", ["status"] = status };
        directory.Write("credential", credential.ToJsonString());
        var file = directory.Write("config", $$"""
            current-context: x
            contexts: [{name: x, context: {cluster: c, user: u} }]
            clusters:
            - name: c
              cluster: {server: '{{ControlPlane.Server}}', certificate-authority: '{{ControlPlane.CertificateAuthority}}'}
            users:
            - name: u
              user:
                as: reader
                as-groups: [team]
                as-user-extra: {scope: [images]}
                exec:
                  apiVersion: {{apiVersion}}
                  interactiveMode: Never
                  command: sh
                  args: [-c, 'cd {{directory.Path}} && echo >>logins && cat credential']
            """);
        return ClusterConfiguration.Build(KubeConfig.Load(file));
    }
}
