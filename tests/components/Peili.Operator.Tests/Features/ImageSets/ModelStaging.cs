namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>What the agent of a node does with a request to stage.</summary>
internal enum ModelStaging
{
    Works,
    DiskFull,
    Hangs,
    NeverConfirms,
}
