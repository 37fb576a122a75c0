namespace Peili.Containerd.Toml;

/// <summary>A date or time, as it is written in the document.</summary>
public readonly record struct TomlDateTime
{
    internal TomlDateTime(TomlKind kind, string text) => (Kind, Text) = (kind, text);

    /// <summary>The type: one of the four date and time kinds.</summary>
    public TomlKind Kind { get; }

    /// <summary>The literal, for instance <c>1979-05-27T07:32:00Z</c>.</summary>
    public string Text { get; }

    /// <summary>The literal.</summary>
    public override string ToString() => Text;
}
