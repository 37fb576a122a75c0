using Peili.Containerd.Configuration;

namespace Peili.Containerd.Tests.Configuration;

/// <summary>Patterns in containerd's imports, as Go's filepath.Match reads them.</summary>
public sealed class PathPatternTests
{
    [Theory]
    [InlineData("*.toml", "a.toml b.toml .toml 10-x.toml")]
    [InlineData("?.toml", "a.toml b.toml")]
    [InlineData("[a-c].toml", "a.toml b.toml")]
    [InlineData("[^a].toml", "b.toml")]
    [InlineData("[0-9][0-9]-*.toml", "10-x.toml")]
    [InlineData("*o*o*l", "yo.yo.l")]
    [InlineData("*-*-*", "")]
    [InlineData("*", "a.toml b.toml .toml 10-x.toml yo.yo.l")]
    [InlineData("A.toml", "")]
    public void A_pattern_finds_what_it_finds_in_Go(string pattern, string found)
    {
        var folder = Directory.CreateTempSubdirectory("peili-pattern-");
        try
        {
            foreach (var name in new[] { "a.toml", "b.toml", ".toml", "10-x.toml", "yo.yo.l" })
            {
                File.WriteAllText(Path.Combine(folder.FullName, name), "");
            }

            PathPattern.Find(HostRoot.Own, $"{folder.FullName}/{pattern}").Select(path => Path.GetFileName(path))
                .ShouldBe(found.Split(' ', StringSplitOptions.RemoveEmptyEntries), ignoreOrder: true);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void Stars_without_end_take_no_time_without_end()
    {
        var folder = Directory.CreateTempSubdirectory("peili-pattern-");
        try
        {
            File.WriteAllText(Path.Combine(folder.FullName, new string('a', 200)), "");

            PathPattern.Find(HostRoot.Own, $"{folder.FullName}/{string.Concat(Enumerable.Repeat("*a", 100))}b").ShouldBeEmpty();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
