using Peili.Flavors;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The RegistryMirror that a node belongs to.</summary>
/// <param name="Mirror">Its name; null for none.</param>
/// <param name="Flavor">The node's flavor.</param>
/// <param name="Losers">Other RegistryMirrors that select the node, without those whose priority is lower: they were told to leave it.</param>
internal sealed record NodeAssignment(string? Mirror, Flavor Flavor, IReadOnlyList<string> Losers)
{
    /// <summary>Whether an agent can run there.</summary>
    public bool HasAgent => Mirror is not null && Flavor.Verdict != FlavorVerdict.Unsupported;
}
