using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>A feature that brings the agent's image to nodes that cannot pull it.</summary>
internal interface IAgentImageSource
{
    /// <summary>Returns true if an agent's pod lacks its image only until this source has delivered it.</summary>
    bool IsPending(Pod pod);
}
