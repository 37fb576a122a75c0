using k8s.Exceptions;
using Peili.Kubernetes.Configuration;

namespace Peili.Kubernetes.Tests.Configuration;

public sealed class KubeConfigTests : IDisposable
{
    private const string User = "clusters: [{name: c, cluster: {server: 'https://c'}}]\ncontexts: [{name: x, context: {cluster: c, user: u}}]\nusers: [{name: u, user: ";

    private readonly string _directory = Directory.CreateTempSubdirectory("peili-kubeconfig-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Every_field_of_a_context_is_read()
    {
        Write("token", "secret\n");
        var configuration = Build(Write(
            "config",
            """
            apiVersion: v1
            kind: Config
            preferences: {}
            current-context: one
            contexts:
            - {name: one, context: {cluster: c, user: u, namespace: team}}
            clusters:
            - name: c
              cluster:
                server: https://10.0.0.1:6443/prefix
                tls-server-name: kubernetes
                certificate-authority: pki/ca.crt
                certificate-authority-data: UEVN
                proxy-url: socks5://127.0.0.1:1080
                insecure-skip-tls-verify: true
            users:
            - name: u
              user:
                tokenFile: token
                token: "123"
                as: jane
                as-uid: "7"
                as-groups: [a, b]
                as-user-extra: {scopes: [x, y]}
            """));

        (configuration.Host, configuration.Namespace).ShouldBe(("https://10.0.0.1:6443/prefix", "team"));
        (configuration.TlsServerName, configuration.SkipTlsVerify).ShouldBe(("kubernetes", true));
        (configuration.CertificateAuthority, configuration.CertificateAuthorityData).ShouldBe((Path.Combine(_directory, "pki/ca.crt"), "PEM"));
        configuration.ProxyUrl.ShouldBe(new Uri("socks5://127.0.0.1:1080"));
        configuration.AccessToken.ShouldBeNull("the file counts before the token");
        (await configuration.TokenProvider.GetAuthenticationHeaderAsync(TestContext.Current.CancellationToken)).ToString().ShouldBe("Bearer secret");
        configuration.Impersonation.ShouldNotBeNull();
        (configuration.Impersonation.User, configuration.Impersonation.Uid).ShouldBe(("jane", "7"));
        configuration.Impersonation.Groups.ShouldBe(["a", "b"]);
        configuration.Impersonation.Extra["scopes"].ShouldBe(["x", "y"]);
    }

    [Fact]
    public void Of_several_files_the_first_that_says_something_counts()
    {
        var first = Write("first", "clusters: [{name: c, cluster: {server: 'https://first'}}]\nusers: []");
        var second = Write(
            "second",
            """
            current-context: two
            clusters: [{name: c, cluster: {server: 'https://second'}}, {name: d, cluster: {server: 'https://d'}}]
            contexts: [{name: one, context: {cluster: c}}, {name: two, context: {cluster: d}}]
            """);

        var config = KubeConfig.LoadList($"{first}:{_directory}/missing:{second}");

        config.CurrentContext.ShouldBe("two");
        ClusterConfiguration.Build(config).Host.ShouldBe("https://d");
        var one = ClusterConfiguration.Build(config, "one");
        (one.Host, one.Namespace).ShouldBe(("https://first", "default"));
    }

    [Fact]
    public void Merged_fields_count_after_a_mappings_own()
    {
        var configuration = Build(Write(
            "config",
            """
            current-context: x
            contexts: [{name: x, context: {cluster: c}}]
            clusters:
            - {name: a, cluster: &a {server: 'https://a', tls-server-name: first}}
            - {name: b, cluster: &b {tls-server-name: second, insecure-skip-tls-verify: true}}
            - {name: c, cluster: {<<: [*a, *b], server: 'https://c'}}
            """));

        (configuration.Host, configuration.TlsServerName, configuration.SkipTlsVerify).ShouldBe(("https://c", "first", true));
    }

    [Fact]
    public async Task A_credential_plugin_gets_the_clusters_extension()
    {
        var file = Write(
            "config",
            $$"""
            contexts: [{name: x, context: {cluster: c, user: u} }]
            clusters:
            - name: c
              cluster:
                server: https://c
                extensions: [{name: client.authentication.k8s.io/exec, extension: {shoot: {name: dev, id: '089', port: 443} } }]
            users:
            - name: u
              user:
                exec:
                  apiVersion: client.authentication.k8s.io/v1
                  command: /bin/sh
                  args: [-c, 'echo "$KUBERNETES_EXEC_INFO" >"$0"', '{{_directory}}/told']
                  provideClusterInfo: true
            """);

        await Should.ThrowAsync<KubeConfigException>(
            () => Build(file, "x").TokenProvider.GetAuthenticationHeaderAsync(TestContext.Current.CancellationToken));

        File.ReadAllText(Path.Combine(_directory, "told")).ShouldContain("""config":{"shoot":{"name":"dev","id":"089","port":443}}""");
    }

    [Fact]
    public void A_json_kubeconfig_is_read_too() =>
        Build(Write(
            "config",
            """{"current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "b"}}], "clusters": [{"name": "b", "cluster": {"server": "https://b"}}]}"""))
            .Host.ShouldBe("https://b");

    [Theory]
    [InlineData("clusters: 3", "config:1: clusters must be a list")]
    [InlineData("clusters: [{name: c}]\ncontexts: [{name: x, context: {cluster: c}}]", "config:1: clusters[0].cluster must be set")]
    [InlineData("contexts: [{name: x, context: {cluster: c}}]", "config:1: contexts[0].context.cluster is \"c\", which is none of the clusters: none")]
    [InlineData("clusters: []\ncontexts:\n- name: x\n  context:\n    cluster: c\n", "config:5: contexts[0].context.cluster is \"c\"")]
    [InlineData("", "config has no contexts: it is empty, or no kubeconfig")]
    [InlineData("contexts: [{name: y, context: {cluster: c}}]", "config has no context \"x\"; it has: y")]
    [InlineData("clusters: [{name: c, cluster: {server: 'ftp://nowhere'}}]\ncontexts: [{name: x, context: {cluster: c}}]", "config:1: clusters[0].cluster.server is ftp://nowhere, must be a URL with a host (https://, http://)")]
    [InlineData("clusters: [{name: c, cluster: {server: 'https:// x'}}]\ncontexts: [{name: x, context: {cluster: c}}]", "must be a URL")]
    [InlineData("clusters: [{name: c, cluster: {server: 'https://c', proxy-url: 'quic://p'}}]\ncontexts: [{name: x, context: {cluster: c}}]", "proxy-url is quic://p, must be a URL with a host (http://, https://, socks5://)")]
    [InlineData(
        "clusters: [{name: c, cluster: {server: 'https://c'}}]\ncontexts: [{name: x, context: {cluster: c, user: u}}]\nusers: [{name: u, user: {auth-provider: {name: gcp}}}]",
        "use an exec plugin")]
    [InlineData(
        "clusters: [{name: c, cluster: {server: 'https://c', certificate-authority-data: '?'}}]\ncontexts: [{name: x, context: {cluster: c}}]",
        "certificate-authority-data must be base64")]
    [InlineData("a: [", "is not YAML")]
    [InlineData("clusters:\n- name: c\n\tcluster: {}", "config:3: is not YAML: the line begins with a tab, must be spaces")]
    [InlineData("users: []\nclusters: []\nusers: []", "config:3: is not YAML: Duplicate")]
    [InlineData(User + "{exec: {command: x, args: one}}}]", "config:3: users[0].user has a field of the wrong type: ")]
    [InlineData(User + "{token: 'two words'}}]", "config:3: users[0].user.token must be one word")]
    [InlineData(User + "{client-certificate: u.crt, client-key: u.key}}]", "config:3: users[0].user.client-certificate cannot be read: Could not find file")]
    [InlineData(User + "{client-certificate-data: UEVN}}]", "config:3: users[0].user.client-certificate is set: client-key must be, too")]
    [InlineData(User + "{client-certificate-data: UEVN, client-key-data: UEVN}}]", "config:3: users[0].user.client-certificate and client-key are no certificate and its key: ")]
    [InlineData(User + "{exec: {command: x, apiVersion: client.authentication.k8s.io/v1alpha1}}}]", "config:3: users[0].user.exec.apiVersion is client.authentication.k8s.io/v1alpha1, must be client")]
    public void What_is_wrong_is_named(string text, string message) =>
        Should.Throw<KubeConfigException>(() => Build(Write("config", text), "x")).Message.ShouldContain(message);

    [Fact]
    public void A_file_that_cannot_be_read_is_named()
    {
        Should.Throw<KubeConfigException>(() => KubeConfig.Load("/no/such/file")).Message.ShouldBe("/no/such/file: there is no such file");
        Should.Throw<KubeConfigException>(() => KubeConfig.LoadList(_directory)).Message.ShouldBe($"{_directory}: is a folder: name a kubeconfig in it");
        Should.Throw<KubeConfigException>(() => KubeConfig.LoadList("~/.kube/config:/gone")).Message.ShouldBe("KUBECONFIG names no file that exists: ~/.kube/config:/gone");
        Should.Throw<KubeConfigException>(() => KubeConfig.LoadList("users:\n- user: {token: secret}\n")).Message.ShouldBe("KUBECONFIG holds a kubeconfig, must name its file: write it to one");
    }

    [Fact]
    public void A_wrong_user_does_not_hinder_the_others() =>
        Build(
            Write("config", "users: [{name: u, user: 3}]\nclusters: [{name: c, cluster: {server: 'https://c'}}]\ncontexts: [{name: x, context: {cluster: c}}]"),
            "x").Host.ShouldBe("https://c");

    private static ClusterConfiguration Build(string path, string? context = null) =>
        ClusterConfiguration.Build(KubeConfig.Load(path), context);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllText(path, text);
        return path;
    }
}
