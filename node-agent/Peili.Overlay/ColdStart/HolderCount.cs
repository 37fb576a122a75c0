using System.Runtime.InteropServices;

namespace Peili.Overlay.ColdStart;

/// <summary>The number of members that hold a blob and that one member can ask.</summary>
/// <param name="All">In all zones.</param>
/// <param name="InZone">In the zone of that member.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct HolderCount(int All, int InZone);
