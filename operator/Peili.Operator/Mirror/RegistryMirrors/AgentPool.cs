using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The nodes of a RegistryMirror that share a DaemonSet.</summary>
internal sealed record AgentPool(Flavor Flavor, bool LacksResolvConf)
{
    /// <summary>Their <see cref="Node.Pool"/>.</summary>
    public string Name => LacksResolvConf ? Flavor.Name + Node.NoResolvConfSuffix : Flavor.Name;
}
