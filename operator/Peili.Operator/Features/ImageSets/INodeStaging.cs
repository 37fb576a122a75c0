using Peili.AgentApi;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the agents have reported about staging.</summary>
internal interface INodeStaging
{
    /// <summary>Whether the agent of a node is of a release that stages images.</summary>
    bool CanStage(string node);

    /// <summary>Whether the agent of a node is of a release that can leave an image to its registry in an outage.</summary>
    bool SupportsRegistryOnly(string node);

    /// <summary>The state of a reference on a node; null until the agent has confirmed its current list.</summary>
    StagingState? StateOf(string node, string reference);

    /// <summary>A number that changes while a node fetches or unpacks layers. It stays 0 for agents before 0.4.0.</summary>
    uint ProgressOf(string node);
}
