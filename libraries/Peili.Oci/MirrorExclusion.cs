using System.Text.RegularExpressions;

namespace Peili.Oci;

/// <summary>Why an image is not mirrored.</summary>
/// <param name="Filter">The filter that matches its name; null if its registry is not among the listed ones.</param>
public sealed record MirrorExclusion(Regex? Filter);
