using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>What the agent knows of a registry without asking it. One that was never probed is neither up nor down.</summary>
/// <param name="IsUp">True if it answered recently, and nothing has failed since.</param>
/// <param name="IsDown">True if a transfer must not rely on it: it has failed, is silent, or containerd never asks it.</param>
/// <param name="Outage">Its current outage; null if there is none.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RegistryCondition(bool IsUp, bool IsDown, Outage? Outage)
{
    /// <summary>True if it is down for all of its repositories.</summary>
    public bool IsDownForAll => IsDown && Outage is not { IsGeneral: false };
}
