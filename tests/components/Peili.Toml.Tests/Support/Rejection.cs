using Peili.Containerd.Toml;

namespace Peili.Toml.Tests.Support;

/// <summary>Asserts that a document is refused, and where.</summary>
internal static class Rejection
{
    /// <summary>For errors that we find: the exact place.</summary>
    public static void ShouldBeRejectedAt(this string toml, int line, int column)
    {
        var error = Should.Throw<TomlException>(() => TomlDocument.Parse(toml));

        (error.Line, error.Column).ShouldBe((line, column), error.Message);
        error.Message.ShouldEndWith($"(line {line}, column {column})");
    }

    /// <summary>For errors that Tomlyn finds: which column it names is its own affair.</summary>
    public static void ShouldBeRejectedOn(this string toml, int line)
    {
        var error = Should.Throw<TomlException>(() => TomlDocument.Parse(toml));

        error.Line.ShouldBe(line, error.Message);
        error.Column.ShouldBeInRange(1, toml.Split('\n')[line - 1].Length + 1);
    }
}
