using Peili.AgentApi;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the agents have reported about staging.</summary>
internal interface INodeStaging
{
    /// <summary>The state of a reference on a node; null until the agent has confirmed its current list.</summary>
    StagingState? StateOf(string node, string reference);

    /// <summary>A number that changes while a node fetches or unpacks layers.</summary>
    uint ProgressOf(string node);
}
