using System.Globalization;
using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>
/// Draws the life of a node: settings, restarts, inspections, runs of <c>configure --no-agent</c> and the owner's edits.
/// PEILI_HOSTS_ROUNDS is the number of lives, and PEILI_FUZZ_SEED the first seed.
/// </summary>
public sealed class HostsHistoryPropertyTests
{
    private const int Steps = 10;
    private const string Cache = "https://cache.test";

    private static readonly string[] s_registries = ["docker.io", "quay.io", "registry.test:5000", "localhost:5000"];
    private static readonly string[] s_ownersFolders = [.. s_registries, HostsDirectory.Default, "registry.test_5000_", "other.test"];

    private static readonly string[] s_ownersFiles =
    [
        "server = \"https://owner.test\"\n",
        "# ours\r\n[host.\"https://owner.test\"]\r\n  capabilities = [\"pull\"]\r\n",
        "skip_verify = true\n[host]\n",
        "[host.\"http://owner.test:5000\".header]\n  authorization = \"Basic eDp5\"\n",
        $"[host.\"{Cache}\"]\n  skip_verify = true\n",
    ];

    [Fact]
    public void A_node_ends_like_a_new_one_with_the_last_settings_and_gets_the_owners_files_back()
    {
        foreach (var seed in Enumerable.Range(Read("PEILI_FUZZ_SEED", 1), Read("PEILI_HOSTS_ROUNDS", 100)))
        {
            using var life = new Life(seed);
            for (var step = 0; step < Steps; step++)
            {
                life.Step();
            }

            life.Verify();
        }
    }

    private static int Read(string variable, int fallback) =>
        Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;

    /// <summary>Three nodes get the owner's edits. Two of them also get the runs of configure, and one of those the agents.</summary>
    private sealed class Life(int seed) : IDisposable
    {
        private readonly Random _random = new(seed);
        private readonly CertsDirectory _aged = new();
        private readonly CertsDirectory _new = new();
        private readonly CertsDirectory _owners = new();
        private readonly List<string> _steps = [$"PEILI_FUZZ_SEED={seed}"];
        private readonly HashSet<string> _configured = [];
        private HostEntry _agent = CertsDirectory.SecretEntry;

        private string Story => string.Join('\n', _steps);

        public void Step() => Pick<Action>(Serve, Serve, Serve, Restart, Inspect, Release, Configure, Edit, Edit, Edit)();

        public void Verify()
        {
            var last = DrawSettings();
            _aged.Serve(last);
            _new.Serve(last);
            Describe(_aged).ShouldBe(Describe(_new), Story);
            _aged.Plan(last with { Author = HostsAuthor.Serve }).IsEmpty.ShouldBeTrue(Story);

            _aged.Release();
            _new.Release();
            Describe(_aged).ShouldBe(Describe(_new), Story);
            Describe(_aged).ShouldNotContain("127.0.0.1", customMessage: Story);
            _configured.ShouldAllBe(folder => _aged.Read($"{folder}/hosts.toml").Contains("site.test", StringComparison.Ordinal), Story);

            _aged.Cleanup();
            Describe(_aged).ShouldBe(Describe(_owners), Story);
        }

        public void Dispose()
        {
            _aged.Dispose();
            _new.Dispose();
            _owners.Dispose();
        }

        /// <summary>Every folder, mode and byte, except the note on whether the agent or the owner made a folder first.</summary>
        private static string Describe(CertsDirectory certs)
        {
            var entries = certs.Snapshot().Select(entry => entry.Value == "folder"
                ? entry.Key
                : $"{entry.Key} {File.GetUnixFileMode(certs.File(entry.Key))}\n{certs.Read(entry.Key)}");
            var lines = string.Join('\n', entries).Replace(certs.Path, "certs.d", StringComparison.Ordinal).Split('\n');
            return string.Join('\n', lines.Where(line => !line.StartsWith("# peili: new file", StringComparison.Ordinal)));
        }

        private void Serve() => _aged.Serve(DrawSettings());

        private void Restart()
        {
            _aged.Open().Withdraw(new Uri(_agent.Url));
            _agent = Pick(CertsDirectory.SecretEntry, CertsDirectory.Entry, CertsDirectory.Entry with { Url = "http://127.0.0.1:5050" });
            _steps.Add($"restart at {_agent.Url}");
        }

        private void Inspect()
        {
            _steps.Add("inspect");
            _aged.Open().Release(new HostsSettings { Registries = [], Hosts = [_agent] });
        }

        private void Release()
        {
            _steps.Add("release");
            _aged.Release();
        }

        private void Configure()
        {
            var registry = Pick("docker.io", "vendor.test");
            var settings = new HostsSettings { Registries = [registry], Hosts = [new("https://site.test")], Upstream = Pick(true, false) };
            _steps.Add($"configure {registry}, upstream {settings.Upstream}");
            _aged.Configure(settings);
            _new.Configure(settings);
            _configured.Add(registry);
        }

        private HostsSettings DrawSettings()
        {
            var cache = new HostEntry(Cache) { Registries = Pick<string[]>([], [Pick(s_registries)]) };
            var settings = new HostsSettings
            {
                Registries = Pick<string[]>([HostsDirectory.Default], [Pick(s_registries), Pick(s_registries)]),
                Hosts = Pick<HostEntry[]>([_agent], [_agent, cache]),
                ReplaceExisting = Pick(true, false, false),
                Upstream = Pick(true, true, false),
                PortAliases = true,
            };
            var hosts = settings.Hosts.Select(host => $"{host.Url}[{string.Join(' ', host.Registries)}]");
            _steps.Add($"serve {string.Join(' ', [.. settings.Registries, .. hosts])}, "
                + $"replace {settings.ReplaceExisting}, upstream {settings.Upstream}");
            return settings;
        }

        private void Edit()
        {
            var folder = Pick(s_ownersFolders);
            var file = $"{folder}/hosts.toml";
            switch (_random.Next(4))
            {
                case 0:
                    EditAll($"add a certificate to {folder}", certs => certs.Write($"{folder}/ca.crt", TestCertificate.Pem));
                    break;
                case 1 when File.Exists(_owners.File(file)):
                    var table = $"[host.\"https://added{_steps.Count}.test\"]\n";
                    EditAll($"append to {file}", certs => File.AppendAllText(certs.File(file), table));
                    break;
                case 2 when Directory.Exists(_owners.File(folder)):
                    EditAll($"delete {folder}", certs => Directory.Delete(certs.File(folder), recursive: true));
                    _configured.Remove(folder);
                    break;
                default:
                    var text = Pick(s_ownersFiles);
                    EditAll($"write {file}: {text.ReplaceLineEndings(" ")}", certs => certs.Write(file, text));
                    _configured.Remove(folder);
                    break;
            }
        }

        private void EditAll(string step, Action<CertsDirectory> edit)
        {
            _steps.Add(step);
            edit(_aged);
            edit(_new);
            edit(_owners);
        }

        private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
    }
}
