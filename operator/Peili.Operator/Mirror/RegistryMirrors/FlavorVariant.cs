using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>A flavor, with or without /etc/resolv.conf. A RegistryMirror has one DaemonSet for each variant.</summary>
internal sealed record FlavorVariant(Flavor Flavor, bool LacksResolvConf)
{
    /// <summary>The <see cref="Node.FlavorVariant"/> of its nodes.</summary>
    public string Name => LacksResolvConf ? Flavor.Name + Node.NoResolvConfSuffix : Flavor.Name;
}
