using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Features.Page;

/// <summary>An ImageSet on the page.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Size">Size of its images, compressed.</param>
/// <param name="Nodes">Its nodes, counted.</param>
/// <param name="Images">State of each image.</param>
/// <param name="Conditions">As its status has them.</param>
internal sealed record ImageSetReport(string Name, string Size, ImageSetNodes Nodes, IReadOnlyList<ImageStatus> Images, IReadOnlyList<Condition> Conditions);
