namespace Peili.Crds.BuiltIn;

/// <summary>A taint of a node.</summary>
internal sealed record Taint
{
    public string Key { get; init; } = "";

    public string? Value { get; init; }

    public string Effect { get; init; } = "";

    public DateTimeOffset? TimeAdded { get; init; }
}
