namespace Peili.Crds.BuiltIn;

/// <summary>The label by which Pod Security Admission judges the pods of a namespace. Those for audit and warn keep no pod away, and are somebody else's.</summary>
internal static class PodSecurity
{
    public const string Enforce = "pod-security.kubernetes.io/enforce";
    public const string Privileged = "privileged";
}
