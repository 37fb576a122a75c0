using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Features.Bootstrap;

public sealed class BootstrapEntriesTests
{
    // Spelled out, because user data of earlier versions has these marks.
    private const string Entry = "[host.\"http://lb:29954\"] # peili: bootstrap\n  capabilities = [\"pull\"] # peili: bootstrap\n";
    private const string NewFile = "# peili: bootstrap created this file\nserver = \"\"\n";
    private const string NewFolder = "# peili: bootstrap created this file and its folder\nserver = \"\"\n";

    [Fact]
    public void Only_the_entry_is_removed_from_drawn_files()
    {
        string[] lines = ["", "# peili: bootstrap?", "server = \"https://a\"", "[host]", "[host.\"http://b\"]", "# ä", "  ca = 'x'"];
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("a.test"));
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var end = random.Next(2) == 0 ? "\n" : "\r\n";
            var (before, after) = (Draw(), Draw());
            var file = hosts.Write("a.test/hosts.toml", before + Entry.ReplaceLineEndings(end) + after);
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);

            BootstrapEntries.Remove(hosts.Path).ShouldBe([(file, null)]);

            File.ReadAllText(file).ShouldBe(before + after, $"seed {seed}");
            File.GetUnixFileMode(file).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
            BootstrapEntries.Remove(hosts.Path).ShouldBeEmpty();

            string Draw() => string.Concat(random.GetItems(lines, random.Next(6)).Select(line => line + end));
        }
    }

    [Theory]
    [InlineData(NewFolder + Entry, false, false)]
    [InlineData(NewFile + Entry, false, true)]
    [InlineData(NewFolder + Entry + "[host.\"http://mine\"]\n", true, true)]
    public void What_the_script_created_is_deleted_unless_it_has_other_hosts(string text, bool hasFile, bool hasFolder)
    {
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("a.test"));
        var file = hosts.Write("a.test/hosts.toml", text);

        BootstrapEntries.Remove(hosts.Path).ShouldBe([(file, null)]);

        (File.Exists(file), Directory.Exists(hosts.PathOf("a.test"))).ShouldBe((hasFile, hasFolder));
    }

    [Fact]
    public void Links_stay_and_broken_ones_stop_nothing()
    {
        using var hosts = new TestDirectory();
        var shared = hosts.Write("shared.toml", "[host]\n" + Entry);
        foreach (var (folder, target) in new[] { ("a.test", "hosts.toml"), ("b.test", shared), ("c.test", "missing") })
        {
            File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(hosts.PathOf(folder)).FullName, "hosts.toml"), target);
        }

        Directory.CreateDirectory(hosts.PathOf("empty.test"));

        BootstrapEntries.Remove(hosts.Path).ShouldBe([(hosts.PathOf("b.test/hosts.toml"), null)]);

        File.ReadAllText(shared).ShouldBe("[host]\n");
        new FileInfo(hosts.PathOf("b.test/hosts.toml")).LinkTarget.ShouldBe(shared);
    }
}
