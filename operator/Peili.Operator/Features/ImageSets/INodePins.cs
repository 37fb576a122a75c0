using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>The reasons why nodes do not pin copies.</summary>
internal interface INodePins
{
    /// <summary>Returns why a node may pin nothing; null if it may.</summary>
    string? ObstacleOf(Node node);

    /// <summary>Returns why a node that is asked to pin a digest does not; null if it does, or is not asked.</summary>
    string? RefusalOf(string node, string digest);
}
