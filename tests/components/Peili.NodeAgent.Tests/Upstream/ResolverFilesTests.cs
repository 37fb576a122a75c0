using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The expected results are those of Go's resolver.</summary>
public sealed class ResolverFilesTests
{
    [Theory]
    [InlineData("10.0.0.1 reg.test", "10.0.0.1")]
    [InlineData("# 10.0.0.9 reg.test\r\n\r\n10.0.0.1\tother REG.Test. # the registry\r\n", "10.0.0.1")]
    [InlineData("10.0.0.1 reg.test\nfd00::1 reg.test", "10.0.0.1 fd00::1")]
    [InlineData("10.0.0.1 other # reg.test\n7 reg.test\nreg.test", "")]
    public void A_name_has_the_addresses_of_all_its_lines(string hosts, string expected) =>
        string.Join(' ', ResolverFiles.FindInHosts(hosts, "reg.test").Select(address => $"{address}")).ShouldBe(expected);

    [Theory]
    [InlineData("", "reg.test", "reg.test.")]
    [InlineData("search a.test b.test.", "reg.test", "reg.test. reg.test.a.test. reg.test.b.test.")]
    [InlineData("search a.test", "reg", "reg.a.test. reg.")]
    [InlineData("search a.test\ndomain b.test\noptions edns0 ndots:2", "reg.test", "reg.test.b.test. reg.test.")]
    [InlineData("search . a.test", "reg.test.", "reg.test.")]
    public void Search_domains_apply_by_the_number_of_dots(string resolvConf, string name, string expected) =>
        string.Join(' ', ResolverFiles.ListCandidates(resolvConf, name)).ShouldBe(expected);

    [Fact]
    public void Any_text_gives_one_to_three_servers_and_the_name_itself_among_the_candidates()
    {
        string[] words = ["nameserver", "search", "options", "ndots:", "ndots:-1", "10.0.0.1", "::1", ".", "#", "\t", "\n", "\r", "\0"];
        var random = new Random(1);
        for (var round = 0; round < 5000; round++)
        {
            var text = string.Join(' ', random.GetItems(words, random.Next(30)));

            ResolverFiles.ReadServers(text).Length.ShouldBeInRange(1, 3, text);
            ResolverFiles.ListCandidates(text, "reg.test").ShouldContain("reg.test.", text);
            ResolverFiles.FindInHosts(text, "reg.test").ShouldBeEmpty(text);
        }
    }
}
