using System.Runtime.InteropServices;

namespace Peili.Overlay.Membership;

/// <summary>One member's word that another is gone.</summary>
/// <param name="Of">The session that is said to be gone.</param>
/// <param name="Incarnation">Which incarnation of it.</param>
/// <param name="State">Dead, or left.</param>
/// <param name="By">The session of whoever says so.</param>
/// <param name="Deadline">Until when the member may answer, in ticks.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct GoneClaim(ulong Of, uint Incarnation, MemberState State, ulong By, long Deadline);
