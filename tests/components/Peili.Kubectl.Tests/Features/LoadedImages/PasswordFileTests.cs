using System.CommandLine;
using System.Text;
using Peili.AgentApi.Arguments;
using Peili.Kubectl.Commands;
using Peili.TestSupport.Files;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class PasswordFileTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    [Theory]
    [InlineData("secret", "ascii")]
    [InlineData("secret\nsecond line\n", "utf-8")]
    [InlineData("secret \r\n", "utf-16")]
    public void Password_is_the_first_line_as_any_editor_saves_it(string text, string encoding)
    {
        File.WriteAllText(_directory.PathOf("password"), text, Encoding.GetEncoding(encoding));

        Parse().Password.ShouldBe("secret");
    }

    [Fact]
    public void Missing_or_empty_file_does_not_waive_the_password()
    {
        Should.Throw<UsageException>(Parse).Message.ShouldStartWith("cannot read --password-file");

        File.WriteAllText(_directory.PathOf("password"), "\n");
        Should.Throw<UsageException>(Parse).Message.ShouldContain("must have 1 to");
    }

    public void Dispose() => _directory.Dispose();

    private ListenMode Parse()
    {
        var command = new Command("load");
        foreach (var option in ListenMode.Options)
        {
            command.Add(option);
        }

        return ListenMode.Parse(command.Parse(["--listen", "--password-file", _directory.PathOf("password")]), prefix: null)!;
    }
}
