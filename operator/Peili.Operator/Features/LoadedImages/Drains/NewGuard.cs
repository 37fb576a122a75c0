namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>A guard pod to create.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Name">Its name.</param>
/// <param name="Lifetime">The time after which Kubernetes ends it.</param>
internal sealed record NewGuard(DrainNode Node, string Name, TimeSpan Lifetime);
