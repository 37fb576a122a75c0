using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Common.Agents;

/// <summary>The warning about agents whose pods have the pull policy Always, as the admission plugin AlwaysPullImages sets it.</summary>
internal static class AgentPullPolicy
{
    public const string Always = "Always";

    public const string Warning = "Admission gives the agents' pods the pull policy Always. An agent that restarts in an outage cannot "
        + "pull its own image, so its node pulls nothing until the registry is back.";

    public const string Remedy = "Do not restart or upgrade agents in an outage. Or replace AlwaysPullImages by an admission policy "
        + "that exempts the namespace of the installation.";

    /// <summary>Returns the note for <c>kubectl peili status</c>, or none.</summary>
    public static IEnumerable<Problem> ProblemsOf(IEnumerable<Pod> agents) =>
        agents.SelectMany(pod => pod.Spec?.Containers ?? []).Any(container => container.ImagePullPolicy == Always)
            ? [new Problem(false, Warning, Remedy)]
            : [];
}
