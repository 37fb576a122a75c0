namespace Peili.NodeAgent.Features.ImageSets.Pinning;

/// <summary>The operator's request for pins.</summary>
internal sealed record PinList(ulong Version, IReadOnlyList<WantedPin> Pins);
