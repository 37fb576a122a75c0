namespace Peili.AgentApi.Reports.Coverage;

/// <summary>A node that has every part of an image for one platform.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Zone">Its zone; empty if it has none.</param>
internal sealed record ImageCopy(string Node, string Zone);
