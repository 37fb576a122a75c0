using System.Text;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>Hosts files as editors save them: with a byte order mark, CRLF, or in another encoding.</summary>
public sealed class HostsEncodingTests : IDisposable
{
    private const string Name = "reg.test/hosts.toml";
    private const string Mirror = "[host.\"https://mirror.test\"]\ncapabilities = [\"pull\"]\n";
    private const string Mark = "\uFEFF";

    private static readonly ReleaseNumber s_version1 = new(1, 7, 24);
    private static readonly ReleaseNumber s_version2 = new(2, 1, 9);

    private static readonly Dictionary<string, byte[]> s_files = new(StringComparer.Ordinal)
    {
        ["CRLF"] = Encoding.UTF8.GetBytes(Mirror.ReplaceLineEndings("\r\n")),
        ["one mark"] = Encoding.UTF8.GetBytes(Mark + Mirror),
        ["two marks"] = Encoding.UTF8.GetBytes(Mark + Mark + Mirror),
        ["Latin-1"] = Encoding.Latin1.GetBytes($"# Käse\n{Mirror}"),
        ["UTF-16"] = Encoding.Unicode.GetBytes(Mark + Mirror),
        ["UTF-16, big-endian"] = Encoding.BigEndianUnicode.GetBytes(Mark + Mirror),
        ["UTF-16 without a mark"] = Encoding.Unicode.GetBytes(Mirror),
    };

    private readonly CertsDirectory _certs = new();

    public static TheoryData<string> Files => [.. s_files.Keys];

    public void Dispose() => _certs.Dispose();

    [Theory]
    [InlineData("CRLF", null, null)]
    [InlineData("one mark", null, "byte order mark")]
    [InlineData("two marks", "U+FEFF", "byte order mark")]
    [InlineData("Latin-1", null, ":1:4: byte 0xE4 is not UTF-8")]
    [InlineData("UTF-16", "UTF-16", "UTF-16")]
    [InlineData("UTF-16, big-endian", "UTF-16", "UTF-16")]
    [InlineData("UTF-16 without a mark", "UTF-16", "UTF-16")]
    public void A_file_is_read_like_a_clean_one_or_the_cause_is_named(string file, string? causeIn1, string? causeIn2)
    {
        foreach (var (release, cause) in new[] { (s_version1, causeIn1), (s_version2, causeIn2) })
        {
            var read = Read(s_files[file], release);

            if (cause is null)
            {
                read.Ignored.ShouldBeNull();
                read.Hosts[0].Url.ShouldBe("https://mirror.test");
            }
            else
            {
                read.Ignored.ShouldNotBeNull().ShouldContain(cause);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Cleanup_restores_the_file_byte_for_byte(string file)
    {
        _certs.Write(Name, s_files[file]);
        var before = _certs.Snapshot();

        _certs.Configure();
        _certs.Cleanup();

        _certs.Snapshot().ShouldBe(before);
    }

    [Fact]
    public void A_byte_order_mark_does_not_hide_a_first_header_that_containerd_1_refuses()
    {
        var toml = Encoding.UTF8.GetBytes(Mark + "[host.\"http://[fd00::10]:5000\"]\n");

        Read(toml, s_version1).Ignored.ShouldNotBeNull().ShouldContain("bracket in quotes");
    }

    [Theory]
    [InlineData(Mark)]
    [InlineData(Mark + Mark)]
    public void Marks_that_an_editor_adds_later_do_not_cost_the_owners_hosts(string marks)
    {
        _certs.Write(Name, Mirror);
        _certs.Configure();
        _certs.Write(Name, marks + _certs.Read(Name));

        _certs.Configure();

        foreach (var release in new[] { s_version1, s_version2 })
        {
            var hosts = Read(File.ReadAllBytes(_certs.File(Name)), release).Hosts;
            hosts.Select(host => host.Url).Take(2).ShouldBe([CertsDirectory.Entry.Url, "https://mirror.test"]);
        }

        _certs.Cleanup();
        _certs.Read(Name).ShouldBe(Mirror);
    }

    private static HostsInForce Read(byte[] toml, ReleaseNumber release) => HostsInForce.Read(new HostsFolder("/certs.d/reg.test", toml, []), release);
}
