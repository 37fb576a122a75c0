namespace Peili.Operator.Tests.Images;

/// <summary>What keeps a node from pulling.</summary>
internal enum NodeFault
{
    None,
    Evicts,
    FullDisk,
    NoNetwork,
}
