namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>A node that needs a guard pod.</summary>
/// <param name="Node">The node.</param>
/// <param name="Rule">The strictest rule of its images.</param>
/// <param name="Image">The name of an image that requires this rule.</param>
internal sealed record DrainDecision(DrainNode Node, DrainRule Rule, string Image);
