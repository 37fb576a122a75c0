namespace Peili.NodeAgent.Common.Protocol;

/// <summary>One entry of <see cref="OciErrors"/>.</summary>
internal sealed record OciError(string Code, string Message);
