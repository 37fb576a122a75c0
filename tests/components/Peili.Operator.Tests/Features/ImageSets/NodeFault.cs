namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>What keeps a node from pulling.</summary>
internal enum NodeFault
{
    None,
    Evicts,
    FullDisk,
    NoNetwork,
}
