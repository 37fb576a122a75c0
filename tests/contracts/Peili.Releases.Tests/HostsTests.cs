using Peili.LocalCluster;
using Peili.TestSupport.Containerd;

namespace Peili.Releases.Tests;

/// <summary>
/// Hosts as `configure` of a release left them, with its backups: `before` is the host as it was, `arguments` are those of configure, `after` is what it made of the
/// host. Whatever else a later version writes there, it puts the host back byte for byte.
/// If the file `containerd` names a release, the command is `serve` beside that containerd: up to 0.4.0 it wrote the host `/upstream`.
/// </summary>
[Tier(Tier.E2E)]
public sealed class HostsTests
{
    private const string State = "var/lib/peili/registry.secret";
    private const string HostsDirectory = "/etc/containerd/certs.d";

    public static TheoryData<string, string> Hosts =>
        [.. Recording.Releases.SelectMany(release => Directory.GetDirectories(RecordedRelease.PathOf(release.Data, "hosts")).Select(host => (release.Data, Path.GetFileName(host))))];

    /// <summary>From 0.7.0 on, each backup has a record.json with the file's author and the settings of `configure`.</summary>
    public static TheoryData<string> Releases(bool withRecords) =>
        [.. Recording.Releases.Select(row => row.Data).Where(release => (Version.Parse(release) >= new Version(0, 7, 0)) == withRecords)];

    [Theory]
    [MemberData(nameof(Hosts))]
    public async Task What_it_wrote_is_taken_back(string release, string name)
    {
        await RecordIfAskedAsync(release, name);
        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", name, "after"));

        (await ProgramRun.RunAsync("peili-agent", "cleanup", "--host-root", host.Path)).Status.ShouldBe(0);

        ShouldBeAsBefore(host, release, name);
    }

    [Theory]
    [MemberData(nameof(Hosts))]
    public async Task What_it_wrote_is_taken_over_and_then_taken_back(string release, string name)
    {
        await RecordIfAskedAsync(release, name);
        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", name, "after"));
        var secret = host.PathOf(State);
        var before = File.Exists(secret) ? await File.ReadAllTextAsync(secret, TestContext.Current.CancellationToken) : null;

        (await ConfigureAsync(host, release, name)).ShouldBe((0, ""));

        // containerd reads hosts.toml at each pull, but what runs meanwhile still has the old secret.
        (File.Exists(secret) ? await File.ReadAllTextAsync(secret, TestContext.Current.CancellationToken) : null).ShouldBe(before);

        // The containerd of k3s asks the registry only if the file has a server key, which 0.1.0 and 0.2.0 left out of _default.
        foreach (var (file, text) in HostFolder.Read(host.Path)
            .Where(file => file.Key.EndsWith("/_default/hosts.toml", StringComparison.Ordinal)))
        {
            text.ShouldMatch("(?m)^server = ", file);
        }

        (await ProgramRun.RunAsync("peili-agent", "cleanup", "--host-root", host.Path)).Status.ShouldBe(0);
        ShouldBeAsBefore(host, release, name);
    }

    [Theory]
    [MemberData(nameof(Releases), true)]
    public async Task Its_recorded_cache_stays_behind_todays_agent_where_todays_settings_omit_the_registry(string release)
    {
        await RecordIfAskedAsync(release, "kubeadm");
        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", "kubeadm", "after"));

        await ServeAsync(host, "1.7", ["--registry", "docker.io"], folder: "_default");

        File.ReadAllText($"{host.Path}{HostsDirectory}/_default/hosts.toml").ShouldContain("http://10.0.0.10:5000");
        var (_, findings, _) = await ProgramRun.RunAsync("peili-agent", "check", "--host-root", host.Path, "--containerd-version", "1.7");
        findings.ShouldNotContain("HostsLeftOver");
        (await ProgramRun.RunAsync("peili-agent", "cleanup", "--host-root", host.Path)).Status.ShouldBe(0);
        ShouldBeAsBefore(host, release, "kubeadm");
    }

    [Theory]
    [MemberData(nameof(Releases), false)]
    public async Task Its_cache_stays_without_the_agent_where_todays_settings_omit_the_registry(string release)
    {
        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", "kubeadm", "after"));
        var file = $"{host.Path}{HostsDirectory}/_default/hosts.toml";

        await ServeAsync(host, "1.7", ["--registry", "docker.io"], folder: "docker.io");

        File.ReadAllText(file).ShouldContain("http://10.0.0.10:5000");
        File.ReadAllText(file).ShouldNotContain("127.0.0.1");
        var (_, findings, _) = await ProgramRun.RunAsync("peili-agent", "check", "--host-root", host.Path, "--containerd-version", "1.7");
        findings.ShouldContain("HostsLeftOver");
        (await ProgramRun.RunAsync("peili-agent", "cleanup", "--host-root", host.Path)).Status.ShouldBe(0);
        ShouldBeAsBefore(host, release, "kubeadm");
    }

    [Theory]
    [MemberData(nameof(Recording.Releases), MemberType = typeof(Recording))]
    public async Task What_it_wrote_without_an_agent_returns_when_an_agent_has_replaced_it_and_left(string release)
    {
        const string directory = "/etc/k0s/containerd.d/certs.d";
        await RecordIfAskedAsync(release, "k0s");
        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", "k0s", "after"));
        var file = $"{host.Path}{directory}/quay.io/hosts.toml";

        await ServeAsync(host, "1.7", [], directory);
        File.ReadAllText(file).ShouldNotContain("http://10.0.0.10:5000");
        (await ProgramRun.RunAsync("peili-agent", "cleanup", "--keep-configured", "--host-root", host.Path)).Status.ShouldBe(0);

        File.ReadAllText(file).ShouldContain("http://10.0.0.10:5000");
        File.ReadAllText(file).ShouldNotContain("127.0.0.1");
        File.ReadAllText(host.PathOf("etc/k0s/containerd.d/cri-registry.toml")).ShouldContain(directory);
    }

    private static async Task<(int Status, string Errors)> ConfigureAsync(HostFolder host, string release, string name)
    {
        var arguments = (await File.ReadAllTextAsync(RecordedRelease.PathOf(release, "hosts", name, "arguments"), TestContext.Current.CancellationToken))
            .Replace("{host}", host.Path, StringComparison.Ordinal).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        if (RecordedRelease.PathOf(release, "hosts", name, "containerd") is var containerd && File.Exists(containerd))
        {
            await ServeAsync(host, File.ReadAllText(containerd).Trim(), arguments);
            return (0, "");
        }

        var (status, _, errors) = await ProgramRun.RunAsync("peili-agent", ["configure", "--host-root", host.Path, .. arguments]);

        // The recorded hosts have a mirror without verified TLS, which the alias for nerdctl omits.
        var others = errors.Split('\n').Where(line => !line.Contains("warning: nerdctl does not use", StringComparison.Ordinal));
        return (status, string.Join('\n', others));
    }

    /// <summary>`serve` has no --host-root, so the directory that the state names is translated before and after.</summary>
    private static async Task ServeAsync(
        HostFolder host, string containerdRelease, string[] arguments, string directory = HostsDirectory, string folder = "_default")
    {
        var state = Directory.CreateDirectory(host.PathOf("var/lib/peili")).FullName;
        var recorded = Path.Combine(state, "hosts", ".directory");
        if (File.Exists(recorded))
        {
            File.WriteAllText(recorded, host.Path + File.ReadAllText(recorded));
        }

        await using var containerd = await ContainerdProcess.StartAsync(release: containerdRelease);
        await using (var agent = await AgentRun.StartAsync(containerd, state, ["--hosts-dir", host.Path + directory, .. arguments]))
        {
            var written = File.ReadAllText($"{host.Path}{directory}/{folder}/hosts.toml");
            written.ShouldContain($"http://{agent.Addresses.Registry}");
            written.ShouldNotContain("/upstream");
        }

        File.WriteAllText(recorded, File.ReadAllText(recorded)[host.Path.Length..]);
        File.Delete(Path.Combine(state, "overlay.json"));
    }

    private static void ShouldBeAsBefore(HostFolder host, string release, string name)
    {
        foreach (var kept in new[] { State, "var/lib/peili/registry.pem", "var/lib/peili/registry.crt" })
        {
            File.Delete(host.PathOf(kept));
        }

        HostFolder.Read(host.Path).ShouldBe(HostFolder.Read(RecordedRelease.PathOf(release, "hosts", name, "before")), ignoreOrder: true);
    }

    private static async Task RecordIfAskedAsync(string release, string name)
    {
        var after = RecordedRelease.PathOf(release, "hosts", name, "after");
        if (!Recording.IsUnderWay(release) || Directory.Exists(after))
        {
            return;
        }

        using var host = new HostFolder(RecordedRelease.PathOf(release, "hosts", name, "before"));
        (await ConfigureAsync(host, release, name)).ShouldBe((0, ""));
        using var made = new HostFolder(host.Path);
        Directory.CreateDirectory(after);
        foreach (var (file, text) in HostFolder.Read(made.Path))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(after, file))!);
            await File.WriteAllBytesAsync(Path.Combine(after, file), System.Text.Encoding.Latin1.GetBytes(text), TestContext.Current.CancellationToken);
        }
    }
}
