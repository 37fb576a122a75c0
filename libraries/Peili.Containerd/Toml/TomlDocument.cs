using System.Diagnostics.CodeAnalysis;
using System.Text;
using Peili.Containerd.Toml.Editing;
using Peili.Containerd.Toml.Parsing;

namespace Peili.Containerd.Toml;

/// <summary>A TOML 1.1 document: its text and what the text says. It is not for use by several threads while it is edited.</summary>
/// <remarks>
/// Tomlyn parses the text. Which syntax a containerd accepts depends on its release: see <see cref="NewerSyntax"/>.
/// An edit changes the text where it must and nowhere else, so comments, order and layout stay. Afterwards <see cref="Root"/> is
/// another tree; values taken from the former one stay as they were.
/// </remarks>
public sealed class TomlDocument
{
    /// <summary>The longest document that is read, in bytes (in UTF-16 code units where it is given as a string).</summary>
    public const int MaxLength = 1024 * 1024;

    /// <summary>How deep arrays and tables may be in each other.</summary>
    public const int MaxDepth = 128;

    /// <summary>How many values and tables a document may have. Each takes up to 1 KB of memory while it is parsed.</summary>
    public const int MaxValues = 100_000;

    private readonly bool _isGoToml1;
    private SourceText _source;

    private TomlDocument(SourceText source, bool isGoToml1 = false)
    {
        _isGoToml1 = isGoToml1;
        Read(source);
    }

    /// <summary>The table of everything in the document.</summary>
    public TomlTable Root { get; private set; }

    /// <summary>
    /// The first syntax that is new in TOML 1.1 and that containerd 1.x refuses: a trailing comma in an inline table, the escape
    /// sequences <c>\e</c> and <c>\x</c>, a time without seconds. Null if the document has none.
    /// </summary>
    public TomlException? NewerSyntax { get; private set; }

    /// <summary>The first inline table over several lines, which TOML 1.0 forbids and containerd 1.x accepts all the same. Null if the document has none.</summary>
    public TomlException? BrokenTable { get; private set; }

    /// <summary>Reads a document.</summary>
    /// <param name="text">The document.</param>
    /// <param name="file">What <see cref="TomlValue.File"/> says of the values in it.</param>
    /// <exception cref="TomlException">It is not TOML, or beyond a limit.</exception>
    public static TomlDocument Parse(string text, string? file = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new TomlDocument(SourceText.From(text, file));
    }

    /// <summary>
    /// Reads a document as go-toml 1 does, which containerd 1 has: escape sequences in a header stay as they are, and a table may have
    /// several headers, and dotted keys besides, as long as no two headers are written alike. What <see cref="NewerSyntax"/> names is refused.
    /// </summary>
    /// <param name="text">The document.</param>
    /// <param name="file">What <see cref="TomlValue.File"/> says of the values in it.</param>
    /// <exception cref="TomlException">It is not TOML, or beyond a limit.</exception>
    public static TomlDocument ParseAsGoToml1(string text, string? file = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        var document = new TomlDocument(SourceText.From(text, file), isGoToml1: true);
        return document.NewerSyntax is { } newer ? throw newer : document;
    }

    /// <summary>Reads a document.</summary>
    /// <param name="utf8">The document as it stands in a file.</param>
    /// <param name="file">What <see cref="TomlValue.File"/> says of the values in it.</param>
    /// <exception cref="TomlException">It is not TOML, not UTF-8, or beyond a limit.</exception>
    public static TomlDocument Parse(ReadOnlySpan<byte> utf8, string? file = null) => new(SourceText.From(utf8, file));

    /// <summary>Reads a document that may well be wrong.</summary>
    /// <param name="utf8">The document as it stands in a file.</param>
    /// <param name="document">The document.</param>
    /// <param name="error">What is wrong with it.</param>
    /// <param name="file">What <see cref="TomlValue.File"/> says of the values in it.</param>
    public static bool TryParse(
        ReadOnlySpan<byte> utf8,
        [NotNullWhen(true)] out TomlDocument? document,
        [NotNullWhen(false)] out TomlException? error,
        string? file = null)
    {
        try
        {
            document = Parse(utf8, file);
            error = null;
            return true;
        }
        catch (TomlException exception)
        {
            document = null;
            error = exception;
            return false;
        }
    }

    /// <summary>The value at a path; null where there is none.</summary>
    /// <param name="path">Keys and indices from <see cref="Root"/>.</param>
    public TomlValue? Find(params ReadOnlySpan<TomlStep> path) => Root.Find(path);

    /// <summary>Replaces the value at a path, or adds it with the tables it needs.</summary>
    /// <param name="path">Keys, and indices of arrays; an index that is the length of its array adds an element.</param>
    /// <param name="value">The value; a table becomes one with a header where the place allows.</param>
    /// <exception cref="InvalidOperationException">
    /// The path leads through a value that is no table or array; or to a table that is written under headers or with dotted keys,
    /// which would not be replaced in one place: remove it, or set its keys.
    /// </exception>
    /// <exception cref="TomlException">The document would be beyond a limit, or the value holds half of a surrogate pair.</exception>
    public void Set(ReadOnlySpan<TomlStep> path, TomlValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        Apply(new Insertion(_source, Root).Set(path, value));
    }

    /// <summary>
    /// Removes a value with its key; a table with everything in it, and with the comments between its lines. A table that exists only
    /// because of what is removed goes with it.
    /// </summary>
    /// <param name="path">Keys and indices; at least one.</param>
    /// <returns>Whether there was such a value.</returns>
    public bool Remove(params ReadOnlySpan<TomlStep> path)
    {
        if (path.IsEmpty)
        {
            throw new ArgumentException("the path is empty", nameof(path));
        }

        if (Find(path) is null)
        {
            return false;
        }

        Apply(new Removal(_source, Root).Remove(path));
        return true;
    }

    /// <summary>The text, to the last character as it was where it was not edited.</summary>
    public override string ToString() => _source.Text;

    /// <summary>The text as it stands in a file.</summary>
    public byte[] ToUtf8() => Encoding.UTF8.GetBytes(_source.Text);

    /// <inheritdoc cref="SourceText.Line"/>
    internal ReadOnlySpan<char> Line(int number) => _source.Line(number);

    private void Apply(List<TextEdit> edits)
    {
        Read(SourceText.From(TextEdit.Apply(_source.Text, edits), _source.File));
    }

    [MemberNotNull(nameof(_source), nameof(Root))]
    private void Read(SourceText source)
    {
        var builder = TreeBuilder.Build(source, _isGoToml1, out var root);
        (_source, Root, NewerSyntax, BrokenTable) = (source, root, builder.NewerSyntax, builder.BrokenTable);
    }
}
