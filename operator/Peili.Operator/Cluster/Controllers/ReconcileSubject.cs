namespace Peili.Operator.Cluster.Controllers;

/// <summary>Names an item of a queue in logs and conditions.</summary>
/// <param name="Name">As in <c>Node a</c>.</param>
/// <param name="Mirror">The RegistryMirror that reports its lasting failures; null for all.</param>
internal readonly record struct ReconcileSubject(string Name, string? Mirror = null);
