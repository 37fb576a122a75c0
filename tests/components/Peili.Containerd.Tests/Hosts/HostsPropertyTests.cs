using FsCheck;
using FsCheck.Fluent;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>On trees made by chance.</summary>
public sealed class HostsPropertyTests
{
    private const string Added = "\n[host.\"https://added.example\"]\n  skip_verify = true\n";

    [Fact]
    public void Configure_and_cleanup_leave_every_tree_as_it_was() => Check(
        from tree in RandomTrees.Trees
        from settings in RandomTrees.Settings.NonEmptyListOf()
        select (tree, settings),
        value =>
        {
            using var certs = Make(value.tree);
            var before = certs.Snapshot();
            foreach (var settings in value.settings)
            {
                var now = certs.Snapshot();
                if (!TryConfigure(certs, settings))
                {
                    certs.Snapshot().ShouldBe(now);
                }
            }

            certs.Cleanup().ShouldNotContain(change => change.Action == HostsAction.Left);
            certs.Snapshot().ShouldBe(before);
            if (Directory.Exists(certs.StatePath))
            {
                Directory.GetFileSystemEntries(certs.StatePath).ShouldBe([Path.Combine(certs.StatePath, "hosts")]);
            }
        });

    [Fact]
    public void Configure_twice_equals_once() => Check(
        from tree in RandomTrees.Trees
        from settings in RandomTrees.Settings
        select (tree, settings),
        value =>
        {
            using var certs = Make(value.tree);
            if (TryConfigure(certs, value.settings))
            {
                certs.Configure(value.settings).ShouldBeEmpty();
            }
        });

    [Fact]
    public void What_containerd_asks_is_ours_first_and_then_what_it_asked_before() => Check(
        from tree in RandomTrees.Trees
        from settings in RandomTrees.Settings
        from release in Gen.Elements<ReleaseNumber>(new(1, 6, 20), new(1, 7, 24), new(2, 1, 0), new(2, 3, 0))
        from isKnown in Gen.Elements(true, false)
        select (tree, settings with { Releases = isKnown ? [release] : HostsSettings.AllReleases }, release),
        value =>
        {
            var (tree, settings, release) = value;
            using var certs = Make(tree);
            using var untouched = Make(tree);
            var plan = certs.Plan(settings);
            certs.Configure(settings);
            foreach (var folder in plan.Files.Select(file => Path.GetFileName(Path.GetDirectoryName(file.Path)!)))
            {
                var registry = HostsFile.RegistryOf(folder);
                var before = InForce(untouched, registry, release);
                if (settings.Releases.Count > 1 && plan.Warnings.Any(warning => warning.Contains($"/{folder}/", StringComparison.Ordinal)))
                {
                    // Releases that read the file differently cannot always be served by one file.
                    continue;
                }

                string[] ours = [.. settings.Hosts.Where(host => host.Registries.Count == 0 || host.Registries.Contains(registry)).Select(host => new RegistryHost(host.Url).Endpoint(registry))];
                var known = settings.ReplaceExisting && File.Exists(untouched.File($"{folder}/hosts.toml")) ? [new RegistryHost(string.Empty)]
                    : before.Folder?.Path == untouched.File(folder) ? IgnoredServer.Include(before, release, registry, (file, _) => File.Exists(file), []) : before.Hosts;
                var others = known.SkipLast(1).Where(host => settings.Upstream || !host.Is(registry)).Select(host => host.Endpoint(registry)).ToArray();
                string[] tables = [.. ours.Except(others), .. others];
                InForce(certs, registry, release).Hosts.Select(host => host.Endpoint(registry)).ShouldBe(
                    [.. tables, settings.Upstream || !known[^1].Is(registry) ? known[^1].Endpoint(registry) : ours[0]], $"{folder}, {release}\n{certs.Read($"{folder}/hosts.toml")}");
            }
        });

    [Fact]
    public void An_edit_in_between_survives_and_only_what_is_ours_goes() => Check(
        from tree in RandomTrees.Trees
        from settings in RandomTrees.Settings
        select (tree, settings),
        value =>
        {
            using var certs = Make(value.tree);
            var before = certs.Snapshot();
            var originals = before.Keys.Where(key => key.EndsWith("/hosts.toml", StringComparison.Ordinal)).ToDictionary(key => key, certs.Read, StringComparer.Ordinal);
            if (!TryConfigure(certs, value.settings, out var changes))
            {
                return;
            }

            foreach (var change in changes)
            {
                File.WriteAllText(change.Path, $"# by hand\n{File.ReadAllText(change.Path)}{Added}");
            }

            certs.Cleanup().Count.ShouldBe(changes.Count);
            var after = certs.Snapshot();
            foreach (var (path, text) in changes.Select(change => Path.GetRelativePath(certs.Path, change.Path)).Select(path => (path, certs.Read(path))))
            {
                if (originals.TryGetValue(path, out var original))
                {
                    text.ShouldBeOneOf($"# by hand\n{original}{Added}", $"# by hand\n{original}\n{Added}");
                    after[path].Split(' ')[..^1].ShouldBe(before[path].Split(' ')[..^1]);
                }

                text.ShouldNotContain("peili: begin");
                text.ShouldNotContain("peili: off");
                HostsDocument.Parse(path, text).HostsByPosition.ShouldContain("https://added.example");
            }
        });

    private static void Check<T>(Gen<T> values, Action<T> property) =>
        FsCheck.Check.One(
            Config.QuickThrowOnFailure.WithMaxTest(TestScope.IsAll ? 200 : 60).WithEndSize(12), Prop.ForAll(values.ToArbitrary(), property));

    private static CertsDirectory Make((string[] Folders, (string Path, string Content, UnixFileMode Mode)[] Files) tree)
    {
        var certs = new CertsDirectory();
        foreach (var folder in tree.Folders)
        {
            Directory.CreateDirectory(certs.File(folder));
        }

        foreach (var (path, content, mode) in tree.Files)
        {
            certs.Write(path, content, mode);
        }

        return certs;
    }

    private static bool TryConfigure(CertsDirectory certs, HostsSettings settings) => TryConfigure(certs, settings, out _);

    private static bool TryConfigure(CertsDirectory certs, HostsSettings settings, out IReadOnlyList<HostsChange> changes)
    {
        try
        {
            changes = certs.Configure(settings);
            return true;
        }
        catch (InvalidDataException)
        {
            changes = [];
            return false;
        }
    }

    private static HostsInForce InForce(CertsDirectory certs, string registry, ReleaseNumber release) =>
        HostsInForce.Find([certs.Path], registry, release, path => HostsFolder.Read(HostRoot.Own, path));
}
