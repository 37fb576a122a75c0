using System.Runtime.CompilerServices;
using System.Text;
using Peili.Containerd.Hosts;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>hosts.toml files as nodes have them, from bug reports and documentation (<c>Found</c>; names are changed). Each containerd reports which hosts it asks.</summary>
[Tier(Tier.E2E)]
public sealed class FoundHostsTests
{
    private const string Agent = "http://127.0.0.1:29950/v2/team/app";
    private const string NodeFolder = "/etc/containerd/certs.d";

    private static readonly HostsSettings s_all = new() { Registries = [HostsDirectory.Default], Hosts = [CertsDirectory.Entry] };

    public static TheoryData<string> Releases => HostsOracleTests.Releases;

    private static IEnumerable<string> Files => Directory.EnumerateFiles(Folder(), "*.toml").Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal);

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Hosts_that_were_asked_before_are_asked_behind_the_agent_and_cleanup_restores_every_byte(string release)
    {
        await using var containerd = await ContainerdProcess.StartAloneAsync(release);
        foreach (var file in Files)
        {
            using var certs = new CertsDirectory();
            var registry = Place(certs, file);
            var tree = certs.Snapshot();
            var before = await AskAsync(containerd, certs, registry);
            before.ShouldNotBeEmpty(file);

            certs.Configure(s_all);

            (await AskAsync(containerd, certs, registry)).ShouldBe([Agent, .. before], file);
            certs.Cleanup();
            certs.Snapshot().ShouldBe(tree, file);
        }
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Without_upstream_every_mirror_is_still_asked_and_the_registry_is_not(string release)
    {
        await using var containerd = await ContainerdProcess.StartAloneAsync(release);
        foreach (var file in Files)
        {
            using var certs = new CertsDirectory();
            var registry = Place(certs, file);
            var mirrors = (await AskAsync(containerd, certs, registry)).Where(url => !new RegistryHost(url).Is(registry)).ToArray();

            certs.Configure(s_all with { Upstream = false });

            (await AskAsync(containerd, certs, registry)).Distinct().ShouldBe([Agent, .. mirrors.Distinct()], file);
        }
    }

    /// <summary>Puts a file where its node has it, with the certificates that it names.</summary>
    /// <returns>The registry that is asked for.</returns>
    private static string Place(CertsDirectory certs, string file)
    {
        var folder = file[(file.IndexOf('-', StringComparison.Ordinal) + 1)..];

        // Not all of them are UTF-8.
        var text = Encoding.Latin1.GetString(File.ReadAllBytes(Path.Combine(Folder(), $"{file}.toml")));
        certs.Write($"{folder}/hosts.toml", Encoding.Latin1.GetBytes(text.Replace(NodeFolder, certs.Path, StringComparison.Ordinal)));
        foreach (var name in new[] { "ca.crt", "client.crt", "client.key" }.Where(name => text.Contains($"/{name}\"", StringComparison.Ordinal)))
        {
            certs.Write($"{folder}/{name}", name == "client.key" ? TestCertificate.KeyPem : TestCertificate.Pem);
        }

        return folder == HostsDirectory.Default ? "far.test" : HostsDirectory.RegistryOf(folder);
    }

    private static async Task<IReadOnlyList<string>> AskAsync(ContainerdProcess containerd, CertsDirectory certs, string registry) =>
        [.. (await AskedHosts.OfAsync(containerd, certs.Path, $"{registry}/team/app:v1")).Requests.Select(request => request.Split(' ')[0])];

    private static string Folder([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "Found");
}
