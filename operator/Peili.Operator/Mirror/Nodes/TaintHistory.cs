namespace Peili.Operator.Mirror.Nodes;

/// <summary>What is known of a node's startup taint.</summary>
/// <param name="Uid">The node's.</param>
/// <param name="Since">Since when the node has it; null while it has none.</param>
/// <param name="Refusal">Why it may not be removed, in the server's words; null where nobody refuses.</param>
/// <param name="TryAgain">When it is tried again.</param>
internal sealed record TaintHistory(string? Uid, DateTimeOffset? Since, string? Refusal = null, DateTimeOffset TryAgain = default);
