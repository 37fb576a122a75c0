namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>A field by which one pool defeats the setting of another. The texts name only the weaker pool.</summary>
/// <param name="Field">The field's path.</param>
/// <param name="Effect">The consequence, as a clause.</param>
/// <param name="Correction">The change of the weaker pool, as a sentence without its full stop.</param>
internal sealed record PoolDifference(string Field, string Effect, string Correction);
