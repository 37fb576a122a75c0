using Google.Protobuf.Collections;

namespace Peili.Overlay.ColdStart;

/// <summary>A question that a tracker has answered with "wait". It answers again as soon as the role is free.</summary>
/// <param name="Number">The number that the reply must have.</param>
/// <param name="Request">What was asked.</param>
/// <param name="Avoid">The sessions of the members that the asker wants none of.</param>
/// <param name="AskedAt">In ticks.</param>
internal sealed record OpenQuestion(uint Number, RoleQuestion Request, RepeatedField<ulong> Avoid, long AskedAt);
