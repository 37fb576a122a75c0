using Peili.Crds;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>A former digest that has to go.</summary>
/// <param name="Image">Its name.</param>
/// <param name="Place">The place where room is short, such as "on the disk of node1"; null if it goes because it is lost.</param>
/// <param name="IsDisplaced">True if its tag has yet to move, so that the name does not exist.</param>
internal sealed record Removal(LoadedImage Image, string? Place, bool IsDisplaced);
