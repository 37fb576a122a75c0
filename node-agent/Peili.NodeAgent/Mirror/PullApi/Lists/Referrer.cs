namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>The descriptor of a manifest that refers to another one.</summary>
internal sealed record Referrer(string MediaType, string Digest, long Size, string? ArtifactType, IReadOnlyDictionary<string, string>? Annotations);
