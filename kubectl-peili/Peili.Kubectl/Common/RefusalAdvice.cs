namespace Peili.Kubectl.Common;

/// <summary>The remedy for a pull that the nodes refuse for lack of a grant.</summary>
internal static class RefusalAdvice
{
    public const string Remedy =
        "Give the pod a pull secret that has pulled the image before, such as the former password, or wait for the registry. "
        + "If every pod may have the image, add its repository to spec.publicImages of each RegistryMirror, which restarts the agents.";
}
