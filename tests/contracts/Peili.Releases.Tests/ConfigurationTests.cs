using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Peili.LocalCluster.Security;
using Peili.TestSupport.Containerd;
using YamlDotNet.RepresentationModel;

namespace Peili.Releases.Tests;

/// <summary>The last release's configuration file with every option of `serve`, and the same as variables.</summary>
[Tier(Tier.E2E)]
public sealed class ConfigurationTests
{
    private const string Token = "scraper-s-token-of-some-length";

    [Fact]
    public void Every_option_of_serve_stands_in_the_file()
    {
        var options = File.ReadAllLines(Recording.PathOfLast("peili-agent.options")).Where(line => line.StartsWith("serve --", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[1][2..]).Distinct(StringComparer.Ordinal);

        options.Except([.. ReadFile("").Select(option => option.Name), "config", "insecure", "help"], StringComparer.Ordinal).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_means_what_it_meant(bool asVariables)
    {
        using var folder = new HostFolder();
        using var authority = new CertificateAuthority();
        await using var containerd = await ContainerdProcess.StartAsync();
        var addresses = new AgentAddresses();
        _ = new SecurityFiles(folder.Path, authority);
        await File.WriteAllTextAsync(folder.PathOf("token"), Token, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(folder.PathOf("seeds"), "", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(folder.PathOf("registries.yaml"), "mirrors: {ghcr.io: {endpoint: [http://10.0.0.11:5000]}}\n", TestContext.Current.CancellationToken);
        var text = (await File.ReadAllTextAsync(Recording.PathOfLast("serve.yaml"), TestContext.Current.CancellationToken))
            .Replace("{folder}", folder.Path, StringComparison.Ordinal).Replace("{containerd}", containerd.Socket, StringComparison.Ordinal)
            .Replace("{content}", containerd.ContentRoot, StringComparison.Ordinal)
            .Replace("{registry}", $"{addresses.Registry}", StringComparison.Ordinal).Replace("{peer}", $"{addresses.Peer}", StringComparison.Ordinal)
            .Replace("{ops}", $"{addresses.Operations}", StringComparison.Ordinal).Replace("{metrics}", $"{addresses.Metrics}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(folder.PathOf("serve.yaml"), text, TestContext.Current.CancellationToken);

        await using var agent = asVariables
            ? await AgentRun.StartAsync(addresses, ["serve"], ReadText(text).Select(option => KeyValuePair.Create(VariableOf(option.Name), option.Value)))
            : await AgentRun.StartAsync(addresses, ["serve", "--config", folder.PathOf("serve.yaml")]);

        var status = await agent.StatusAsync();
        status.GetProperty("nodeName").GetString().ShouldBe("node-1");
        status.GetProperty("overlay").GetProperty("zone").GetString().ShouldBe("rack-1");
        status.GetProperty("overlay").GetProperty("sealed").GetBoolean().ShouldBeTrue();
        status.GetProperty("overlay").GetProperty("address").GetString().ShouldBe($"{addresses.Peer}");
        Directory.GetDirectories(folder.PathOf("certs.d")).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal).ShouldBe(["docker.io", "ghcr.io", "quay.io"]);
        var hosts = await File.ReadAllTextAsync(folder.PathOf("certs.d/quay.io/hosts.toml"), TestContext.Current.CancellationToken);
        hosts.ShouldContain($"https://{addresses.Registry}");
        hosts.ShouldContain("http://10.0.0.10:5000");
        hosts.ShouldContain("X-Peili-Node");
        (await ScrapeAsync(authority, addresses.Metrics, Token)).ShouldBe(HttpStatusCode.OK);
        (await ScrapeAsync(authority, addresses.Metrics, Token[1..])).ShouldBe(HttpStatusCode.Unauthorized);
    }

    private static async Task<HttpStatusCode> ScrapeAsync(CertificateAuthority authority, IPEndPoint address, string token)
    {
        using var root = X509Certificate2.CreateFromPem(authority.Pem);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            chain!.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.Add(root);
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            return chain.Build((X509Certificate2)certificate!);
        };
        using var client = new HttpClient(handler);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{address}/metrics");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return answer.StatusCode;
    }

    private static string VariableOf(string option) => "PEILI_" + option.Replace('-', '_').ToUpperInvariant();

    private static IEnumerable<(string Name, string Value)> ReadFile(string folder) =>
        ReadText(File.ReadAllText(Recording.PathOfLast("serve.yaml")).Replace("{folder}", folder, StringComparison.Ordinal));

    private static IEnumerable<(string Name, string Value)> ReadText(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        return ((YamlMappingNode)yaml.Documents[0].RootNode).Select(option =>
            (option.Key.ToString(), option.Value is YamlSequenceNode list ? string.Join(',', list) : option.Value.ToString()));
    }
}
