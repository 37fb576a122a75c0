namespace Peili.Operator.Features.LoadedImages;

/// <summary>A part of a LoadedImage's spec that is not met.</summary>
internal sealed record Shortfall(string Reason, string Problem, string Remedy);
