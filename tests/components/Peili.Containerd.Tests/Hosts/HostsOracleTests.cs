using System.Globalization;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>The model of what containerd reads, held against what containerd asks. Long by <c>make fuzz</c>.</summary>
[Tier(Tier.E2E)]
public sealed class HostsOracleTests
{
    private const string Digest = "@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";

    /// <summary>With a path, for the CRI puts docker.io's others into <c>library</c>.</summary>
    private const string Repository = "team/app";

    private const string Agent = $"https://127.0.0.1:29951/v2/{Repository}";
    private const int MaxShown = 12;

    private static readonly HostEntry s_agent = new("https://127.0.0.1:29951")
    {
        DialTimeout = "1s",
        InlineCertificate = CertsDirectory.SecretEntry.InlineCertificate,
    };

    private static readonly int s_rounds = int.Parse(Environment.GetEnvironmentVariable("PEILI_HOSTS_ROUNDS") ?? "30", CultureInfo.InvariantCulture);
    private static readonly int s_seed = int.Parse(Environment.GetEnvironmentVariable("PEILI_FUZZ_SEED") ?? "1", CultureInfo.InvariantCulture);

    public static TheoryData<string> Releases => ["1.6", "1.7", "2.1"];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_model_has_the_hosts_that_containerd_asks(string release)
    {
        var wrong = new List<string>();
        var number = await ReadNumberAsync(release);
        await using var containerd = await ContainerdProcess.StartAloneAsync(release);
        var readsNewerToml = await ReadsNewerTomlAsync(containerd);
        for (var round = 0; round < s_rounds; round++)
        {
            using var certs = new CertsDirectory();
            var random = new Random(HashCode(s_seed, round));
            var registry = new RandomHosts(random).Make(certs);
            var byTag = random.Next(2) == 0;

            var asked = await AskedHosts.OfAsync(containerd, certs.Path, $"{registry}/{Repository}{(byTag ? ":v1" : Digest)}");

            var found = HostsInForce.Find([certs.Path], registry, number, path => HostsFolder.Read(HostRoot.Own, path));
            if (!readsNewerToml && found.Folder is { Toml: { } toml } folder && HostsInForce.FindDoubt("hosts.toml", toml, number) is not null)
            {
                found = HostsInForce.Read(folder with { Toml = null }, number);
            }

            string[] expected = found.FindFault(HostRoot.Own) is null ? [.. found.Hosts.Where(host => byTag ? host.Resolves : host.Pulls).Select(host => Describe(host, registry, number))] : [];
            if (!asked.HasCrashed && !asked.Requests.SequenceEqual(expected, StringComparer.Ordinal))
            {
                wrong.Add($"round {round} of seed {s_seed}, {registry}\nexpected {string.Join(" | ", expected)}\nasked    {string.Join(" | ", asked.Requests)}\n{Show(found)}\n{asked.Reason}");
            }
        }

        string.Join("\n\n", wrong.Take(MaxShown)).ShouldBeEmpty($"{wrong.Count} of {s_rounds}");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task What_containerd_asked_before_it_asks_behind_the_agent(string release)
    {
        var wrong = new List<string>();
        var number = await ReadNumberAsync(release);
        await using var containerd = await ContainerdProcess.StartAloneAsync(release);
        var readsNewerToml = await ReadsNewerTomlAsync(containerd);
        for (var round = 0; round < s_rounds; round++)
        {
            using var certs = new CertsDirectory();
            var random = new Random(HashCode(s_seed + 1, round));
            var registry = new RandomHosts(random).Make(certs);
            var tree = certs.Snapshot();
            var before = await AskedHosts.OfAsync(containerd, certs.Path, $"{registry}/{Repository}:v1");
            var settings = new HostsSettings { Registries = random.Next(2) == 0 ? [registry] : [HostsDirectory.Default], Hosts = [s_agent], Releases = random.Next(2) == 0 ? [number] : HostsSettings.AllReleases };

            var source = HostsInForce.Find([certs.Path], registry, number, path => HostsFolder.Read(HostRoot.Own, path)).Folder?.Path;
            var plan = certs.Plan(settings);
            string[] warnings = [.. plan.Warnings.Where(warning => !readsNewerToml || !warning.Contains("TOML 1.1", StringComparison.Ordinal)), .. plan.Skipped];
            certs.Open().Apply(plan);

            var after = await AskedHosts.OfAsync(containerd, certs.Path, $"{registry}/{Repository}:v1");
            var written = HostsInForce.Find([certs.Path], registry, number, path => HostsFolder.Read(HostRoot.Own, path)).Folder!.Path;
            var isTold = warnings.Any(warning => warning.StartsWith($"{written}/", StringComparison.Ordinal) || warning.StartsWith($"{source}/", StringComparison.Ordinal));
            if (!isTold && before.Requests.Count > 0 && !after.Requests.SequenceEqual([Agent, .. before.Requests.Where(request => request != Agent)], StringComparer.Ordinal))
            {
                wrong.Add($"round {round} of seed {s_seed}, {registry}, {string.Join(' ', settings.Releases)}\nbefore {string.Join(" | ", before.Requests)}\nafter  {string.Join(" | ", after.Requests)}\n{string.Join('\n', warnings)}\n{Show(certs)}\n{after.Reason}");
            }

            certs.Cleanup();
            if (!certs.Snapshot().SequenceEqual(tree))
            {
                wrong.Add($"round {round} of seed {s_seed}: cleanup left\n{string.Join('\n', certs.Snapshot().Except(tree))}");
            }
        }

        string.Join("\n\n", wrong.Take(MaxShown)).ShouldBeEmpty($"{wrong.Count} of {s_rounds}");
    }

    private static string Show(CertsDirectory certs) => string.Join('\n', Directory.GetFiles(certs.Path, "hosts.toml", SearchOption.AllDirectories).Where(file => FileContent.Exists(file)).Select(file => $"{file}:\n{File.ReadAllText(file)}"));

    /// <summary>Whether this build reads TOML 1.1, which its number does not tell before 2.4: <see cref="HostsInForce.FindDoubt"/>.</summary>
    private static async Task<bool> ReadsNewerTomlAsync(ContainerdProcess containerd)
    {
        using var certs = new CertsDirectory();
        certs.Write("reg.test/hosts.toml", "header = { x-a = \"b\", }\n[host.\"https://mirror.test\"]\n");
        return (await AskedHosts.OfAsync(containerd, certs.Path, $"reg.test/{Repository}:v1")).Requests.Count > 1;
    }

    /// <summary>The number of the containerd that stands for a release.</summary>
    private static async Task<ReleaseNumber> ReadNumberAsync(string release)
    {
        var version = await ContainerdProcess.ReadVersionAsync(release);
        ReleaseNumber.TryParse(version, out var number).ShouldBeTrue(version);
        return number;
    }

    /// <summary>The same in every process.</summary>
    private static int HashCode(int seed, int round) => unchecked((seed * 1_000_003) + round);

    private static string Describe(RegistryHost host, string registry, ReleaseNumber release)
    {
        var url = host.Endpoint(registry);

        // Since 1.7.3 a host with http:// and settings of TLS is asked by https first.
        var isSecured = host.SkipVerify is not null || host.Authorities.Count + host.Clients.Count > 0;
        if (isSecured && release >= new ReleaseNumber(1, 7, 3) && url.StartsWith("http://", StringComparison.Ordinal) && !url.Split('/')[2].EndsWith(":80", StringComparison.Ordinal))
        {
            url = $"https{url[4..]}";
        }

        // containerd's log is searched for these headers alone.
        return string.Join(' ', [$"{url}/{Repository}", .. host.Headers.Where(header => header.Key.StartsWith("x-", StringComparison.OrdinalIgnoreCase)).Select(header => $"{header.Key.ToLowerInvariant()}={header.Value[0]}").Order(StringComparer.Ordinal)]);
    }

    private static string Show(HostsInForce found) =>
        $"{found.Folder?.Path}: {found.Ignored} {found.Fault}\n{(found.Folder?.Toml is { } toml ? System.Text.Encoding.UTF8.GetString(toml) : "no file")}";
}
