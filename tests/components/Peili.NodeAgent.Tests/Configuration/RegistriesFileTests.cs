using Peili.AgentApi.Arguments;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Configuration;

/// <summary>Against what k3s makes of the same file (its unit tests of getHostConfigs).</summary>
public sealed class RegistriesFileTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("https://registry.example.com/v2", "https://registry.example.com/v2", false)]
    [InlineData("https://registry.example.com", "https://registry.example.com/v2", false)]
    [InlineData("https://registry.example.com/", "https://registry.example.com/v2", false)]
    [InlineData("registry.example.com", "https://registry.example.com/v2", false)]
    [InlineData("registry.example.com/v2", "https://registry.example.com/v2", false)]
    [InlineData("registry.example.com:443", "https://registry.example.com:443/v2", false)]
    [InlineData("1.2.3.4", "https://1.2.3.4/v2", false)]
    [InlineData("1.2.3.4:443", "https://1.2.3.4:443/v2", false)]
    [InlineData("localhost:5000", "http://localhost:5000/v2", false)]
    [InlineData("https://localhost:5000", "https://localhost:5000/v2", false)]
    [InlineData("127.0.0.1:5000", "http://127.0.0.1:5000/v2", false)]
    [InlineData("https://127.0.0.1:5000", "https://127.0.0.1:5000/v2", false)]
    [InlineData("localhost", "https://localhost/v2", false)]
    [InlineData("localhost:443", "https://localhost:443/v2", false)]
    [InlineData("https://registry.example.com/prefix/v2", "https://registry.example.com/prefix/v2", true)]
    [InlineData("registry.example.com/project/registry", "https://registry.example.com/project/registry", true)]
    [InlineData("HTTPS://registry.example.com", "https://registry.example.com/v2", false)]
    [InlineData("Http://localhost", "http://localhost/v2", false)]
    [InlineData("https://user:p%40ss@registry.example.com", "https://registry.example.com/v2", false)]
    [InlineData("user@registry.example.com:5000/prefix", "https://registry.example.com:5000/prefix", true)]
    [InlineData("https://registry.example.com:/", "https://registry.example.com/v2", false)]
    [InlineData("https://registry.example.com/v2?a=b#c", "https://registry.example.com/v2", false)]
    [InlineData("https://registry.example.com/a b", "https://registry.example.com/a%20b", true)]
    public void An_endpoint_is_read_as_k3s_reads_it(string endpoint, string url, bool overridePath)
    {
        var file = Read($"mirrors:\n  docker.io:\n    endpoint: [\"{endpoint}\"]\n");

        file.Hosts.Select(host => (host.Url, host.OverridePath)).ShouldBe([(url, overridePath)]);
        file.Hosts[0].Registries.ShouldBe(["docker.io"]);
        file.Hosts[0].Capabilities.ShouldBe(["pull", "resolve"]);
        file.Servers["docker.io"].Url.ShouldBe("https://registry-1.docker.io/v2");
        file.Servers["docker.io"].Capabilities.ShouldBe(["pull", "resolve", "push"]);
    }

    [Theory]
    [InlineData("mirrors:\n  docker.io:\n")]
    [InlineData("mirrors:\n  docker.io:\n    endpoint: [docker.io]\n")]
    [InlineData("mirrors:\n  \"*\":\n")]
    [InlineData("mirrors:\n  localhost:5000:\n")]
    [InlineData("")]
    [InlineData("mirrors:\nconfigs:\n")]
    public void What_says_nothing_beyond_the_default_is_no_file(string yaml)
    {
        var file = Read(yaml);

        file.Hosts.ShouldBeEmpty();
        file.Servers.ShouldBeEmpty();
    }

    [Fact]
    public void The_star_is_the_default_whose_server_is_the_registry_asked_for()
    {
        var file = Read("mirrors:\n  \"*\":\n    endpoint:\n    - https://registry.example.com/v2\n");

        file.Hosts.Single().Registries.ShouldBe([HostsDirectory.Default]);
        file.Servers[HostsDirectory.Default].Url.ShouldBeEmpty();
    }

    [Fact]
    public void An_endpoint_given_twice_counts_once_and_the_registry_itself_at_the_end_is_the_server()
    {
        var file = Read(
            """
            mirrors:
              docker.io:
                endpoint:
                - registry.example.com
                - https://registry.example.com
                - https://registry.example.org
                - https://registry.example.com/v2
                - docker.io
            """);

        file.Hosts.Select(host => host.Url).ShouldBe(["https://registry.example.com/v2", "https://registry.example.org/v2"]);
        file.Servers["docker.io"].Url.ShouldBe("https://registry-1.docker.io/v2");
    }

    [Fact]
    public void Certificates_of_an_endpoint_and_of_the_registry_itself_are_found_by_host()
    {
        var file = Read(
            """
            mirrors:
              docker.io:
                endpoint: [https://registry.example.com/v2]
            configs:
              registry.example.com:
                tls: {ca_file: /ca.pem, cert_file: /cert.pem, key_file: /key.pem}
              registry-1.docker.io:
                tls: {insecure_skip_verify: true}
              "*":
                tls: {insecure_skip_verify: true}
            """);

        var endpoint = file.Hosts.Single();
        (endpoint.Authorities.Single(), endpoint.ClientCertificate, endpoint.ClientKey, endpoint.SkipVerify).ShouldBe(("/ca.pem", "/cert.pem", "/key.pem", false));
        file.Servers["docker.io"].SkipVerify.ShouldBeTrue();
        file.Servers["registry.example.com"].ClientKey.ShouldBe("/key.pem");
        file.Servers[HostsDirectory.Default].SkipVerify.ShouldBeTrue();
    }

    /// <summary>As Go's yaml.v2 puts a file into records.</summary>
    [Theory]
    [InlineData("endpoint: [a]\n    endpoint: [b, c]", "b c")]
    [InlineData("endpoint:", "")]
    [InlineData("endpoint: [a, ~, '', b]", "a b")]
    [InlineData("endpoint: [\"{{ mirror }}\", b]", "b")]
    [InlineData("endpoint: &e [a]\n  quay.io: {endpoint: *e}\n  docker.io: {endpoint: *e}", "a")]
    [InlineData("endpoint: [a]\n  quay.io: &q {endpoint: [b]}\n  docker.io:\n    <<: *q", "b")]
    [InlineData("endpoint: [a]\n    <<: {endpoint: [b]}", "b")]
    [InlineData("<<: [{endpoint: [a]}, {endpoint: [b]}]", "a")]
    [InlineData("endpoint: [a]\nmirrors:\n  ghcr.io: {endpoint: [b]}", "a")]
    [InlineData("endpoint: [a]\nmirrors:\n  docker.io: {endpoint: [b]}", "b")]
    [InlineData("endpoint: [a]\n---\nmirrors:\n  docker.io: {endpoint: [b]}", "a")]
    [InlineData("endpoint: [a]\n    endpoints: [b]\n    other: {deep: [1, {2: 3}]}", "a")]
    public void A_file_is_read_as_k3s_reads_it(string mirror, string hosts) =>
        string.Join(' ', Read($"mirrors:\n  docker.io:\n    {mirror}\n").Hosts.Where(host => host.Registries.Contains("docker.io")).Select(host => new Uri(host.Url).Host)).ShouldBe(hosts);

    [Theory]
    [InlineData("True", true)]
    [InlineData("yes", true)]
    [InlineData("ON", true)]
    [InlineData("", false)]
    [InlineData("~", false)]
    [InlineData("No", false)]
    [InlineData("# not yet", false)]
    public void Every_word_for_a_boolean_is_one(string word, bool skips) =>
        Read($"mirrors: {{docker.io: {{endpoint: [a]}}}}\nconfigs:\n  a:\n    tls:\n      insecure_skip_verify: {word}\n").Hosts.Single().SkipVerify.ShouldBe(skips);

    [Theory]
    [InlineData("ca_file:\n      cert_file:\n      key_file: ")]
    [InlineData("ca_file: ''\n      cert_file: \"\"\n      key_file: # its key")]
    [InlineData("ca_file: ~\n      cert_file: null\n      key_file: Null")]
    [InlineData("server_name: a")]
    public void Empty_fields_are_unset(string tls)
    {
        var host = Read($"mirrors: {{docker.io: {{endpoint: [a]}}}}\nconfigs:\n  a:\n    tls:\n      {tls}\n").Hosts.Single();

        (host.Authorities.Count, host.ClientCertificate, host.ClientKey, host.SkipVerify).ShouldBe((0, null, null, false));
    }

    [Fact]
    public void What_holds_for_every_registry_holds_for_one_that_gets_a_folder_of_its_own()
    {
        var file = Read("mirrors:\n  \"*\": {endpoint: [every]}\n  quay.io: {endpoint: [other]}\nconfigs:\n  reg.example: {tls: {insecure_skip_verify: true}}\n");

        file.HostsFor(["docker.io", "quay.io", "reg.example"]).Select(host => $"{new Uri(host.Url).Host} {string.Join(' ', host.Registries)}")
            .ShouldBe(["every _default docker.io", "other quay.io"]);
    }

    /// <summary>Its credentials are k3s' to give to containerd; that it has a file of its own hides the default, as with k3s.</summary>
    [Fact]
    public void Credentials_and_rewrites_are_no_obstacle()
    {
        var file = Read(
            """
            mirrors:
              "*":
                endpoint: [https://mirror.example]
                rewrite: {"^library/(.*)": "hub/$1"}
            configs:
              reg.example:
                auth: {username: user, password: secret}
            """);

        file.Hosts.Single().Rewrites.Single().ShouldBe(KeyValuePair.Create("^library/(.*)", "hub/$1"));
        file.Servers["reg.example"].Url.ShouldBe("https://reg.example/v2");
        file.Warnings.Single().ShouldStartWith($"--registries-yaml {_directory.PathOf("registries.yaml")}:7:11: auth of reg.example");
    }

    /// <summary>containerd sends neither, and people see the warnings.</summary>
    [Theory]
    [InlineData("https://user:secret@mirror.example", "https://mirror.example")]
    [InlineData("https://user:secret@mirror example", "https://mirror example")]
    public void A_user_and_password_in_a_URL_are_told_without_the_password(string endpoint, string shown)
    {
        var warning = Read($"mirrors:\n  docker.io:\n    endpoint: [\"{endpoint}\"]\n").Warnings.ShouldHaveSingleItem();

        warning.ShouldContain(shown);
        warning.ShouldNotContain("secret");
    }

    [Theory]
    [InlineData("mirors: {}\n", 1, 1, "mirors")]
    [InlineData("mirrors:\n  docker.io:\n    endpoints: [a]\n", 3, 5, "endpoints")]
    [InlineData("mirrors:\n  docker.io:\n    endpoint: ['a b']\n", 3, 16, "a b")]
    [InlineData("configs:\n  a:\n    insecure_skip_verify: true\n", 3, 5, "insecure_skip_verify")]
    public void What_k3s_ignores_is_told_by_name_and_place(string yaml, int line, int column, string named)
    {
        var warning = Read(yaml).Warnings.ShouldHaveSingleItem();

        warning.ShouldStartWith($"--registries-yaml {_directory.PathOf("registries.yaml")}:{line}:{column}: ");
        warning.ShouldContain(named);
    }

    [Theory]
    [InlineData("mirrors:\n  docker.io:\n    endpoint: [ftp://a]\n", 3, 16, "ftp://a")]
    [InlineData("mirrors: [a]\n", 1, 10, "mapping")]
    [InlineData("mirrors:\n  \"*.dkr.ecr.example\":\n", 2, 3, "*.dkr.ecr.example")]
    [InlineData("mirrors:\n  \"https://r.example:5000\":\n", 2, 3, "https://r.example:5000")]
    [InlineData("mirrors:\n  r.example/team:\n", 2, 3, "r.example/team")]
    [InlineData("mirrors:\n  ../../etc:\n", 2, 3, "../../etc")]
    [InlineData("mirrors:\n  ..:\n", 2, 3, "..")]
    [InlineData("mirrors:\n  .:\n", 2, 3, "\".\"")]
    [InlineData("mirrors:\n  '':\n", 2, 3, "\"\"")]
    [InlineData("configs:\n  https://a:\n    tls: {ca_file: /c}\n", 2, 3, "https://a")]
    [InlineData("configs:\n  a:\n    tls: {insecure_skip_verify: maybe}\n", 3, 33, "maybe")]
    [InlineData("configs:\n  a:\n    tls: {insecure_skip_verify: 'true'}\n", 3, 33, "\"true\"")]
    [InlineData("configs:\n  a:\n    tls: {cert_file: /c}\n", 3, 5, "key_file")]
    [InlineData("configs:\n  a b:\n    tls: {ca_file: /c}\n", 2, 3, "a b")]
    [InlineData("mirrors: \"open\n", 1, 10, "")]
    [InlineData("mirrors: {a: {endpoint: [\n", 2, 1, "")]
    [InlineData("mirrors: &a {b: *a}\n", 1, 17, "itself")]
    [InlineData("mirrors: *a\n", 1, 10, "no &a")]
    public void What_k3s_cannot_use_is_refused_by_name_and_place(string yaml, int line, int column, string named)
    {
        var message = Should.Throw<UsageException>(() => Read(yaml)).Message;

        message.ShouldStartWith($"--registries-yaml {_directory.PathOf("registries.yaml")}:{line}:{column}: ");
        message.ShouldContain(named);
    }

    /// <summary>Each alias twice the one before: a thousand million entries.</summary>
    [Fact]
    public void Aliases_do_not_make_a_short_file_huge()
    {
        var yaml = string.Concat(Enumerable.Range(1, 30).Select(level => $"a{level}: &a{level} {{<<: [*a{level - 1}, *a{level - 1}]}}\n"));

        Should.Throw<UsageException>(() => Read($"a0: &a0 {{b: {{}}}}\n{yaml}mirrors: *a30\n")).Message.ShouldContain("too long");
    }

    private RegistriesFile Read(string yaml) => RegistriesFile.Read(_directory.Write("registries.yaml", yaml));
}
