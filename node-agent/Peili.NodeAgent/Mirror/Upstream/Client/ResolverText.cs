namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The text of a <see cref="ResolverFile"/>.</summary>
/// <param name="Text">Empty for a missing file.</param>
/// <param name="State"><see cref="MountState.Live"/> if the node has this text now; otherwise the reason why it may not.</param>
internal sealed record ResolverText(string Text, MountState State);
