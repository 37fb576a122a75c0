namespace Peili.NodeAgent.Common.Protocol;

/// <summary>The error document of the OCI distribution specification.</summary>
internal sealed record OciErrors(IReadOnlyList<OciError> Errors);
