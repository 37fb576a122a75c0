namespace Peili.Docs.Tests.Reference;

/// <summary>A constant or a member of an enum, with its comment as Markdown.</summary>
/// <param name="Name">The name that users see.</param>
/// <param name="Meaning">Its summary.</param>
/// <param name="Remedy">Its remarks; empty if it has none.</param>
internal sealed record DeclaredName(string Name, string Meaning, string Remedy);
