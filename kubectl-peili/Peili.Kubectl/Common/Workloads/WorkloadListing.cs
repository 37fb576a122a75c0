namespace Peili.Kubectl.Common.Workloads;

/// <summary>What <see cref="WorkloadReader"/> found.</summary>
/// <param name="Sources">The sources of pods.</param>
/// <param name="Unread">The API server's refusal for each kind of Kubernetes itself that the user may not list.</param>
/// <param name="UnreadKinds">The custom kinds and groups that could not be listed.</param>
/// <param name="Opaque">Custom objects that probably start pods, but have neither a pod nor a template.</param>
internal sealed record WorkloadListing(
    IReadOnlyList<PodSource> Sources, IReadOnlyList<string> Unread, IReadOnlyList<string> UnreadKinds, IReadOnlyList<string> Opaque);
