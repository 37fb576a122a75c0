using System.Text.RegularExpressions;

namespace Peili.Crds.Schema;

/// <summary>How things are written, in the syntax that RE2 and .NET share, and how that is said.</summary>
internal static class Patterns
{
    /// <summary>No repetition in them can begin where another one ends, so the time is linear without an automaton, which takes megabytes.</summary>
    public const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    public const string RegistryHost = @"^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?$";
    public const string RegistryHostMessage = "must be a registry's host or host:port, such as docker.io or 10.0.0.10:5000, without scheme and path";

    public const string Repository = @"^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$";
    public const string RepositoryMessage = "must be a registry or a repository, such as registry.k8s.io or docker.io/library, without scheme, tag and digest";

    public const string HttpUrl = @"^https?://([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s?#]*)?$";
    public const string HttpUrlMessage = "must be an http:// or https:// URL of host, port and path, without user, query and fragment";

    /// <summary>Two elements at least, for the parent directory is mounted and must not be the root; no colon, for that makes lists; neither . nor ..</summary>
    public const string HostPath = @"^(/(\.?[^./:\s][^/:\s]*|\.\.[^/:\s]+)){2,}$";
    public const string HostPathMessage =
        "must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double or final slashes, . and ..";

    public const string ImageReference = @"^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha256:[0-9a-f]{64})?$";
    public const string ImageReferenceMessage = "must be an image's name, such as registry.example.com/peili-agent:0.1.0 or one with @sha256:...";

    public const string PinnedImage =
        "^" + HostLabel + @"((\." + HostLabel + ")+(" + Port + ")?|" + Port + ")"
        + @"(/[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*)+(:[A-Za-z0-9_][-A-Za-z0-9_.]{0,127})?@sha256:[0-9a-f]{64}$";
    public const string PinnedImageMessage = "must be an image with its registry and a digest, such as registry.k8s.io/pause@sha256:...";

    /// <summary>No IPv6 address: containerd 1 ignores a hosts.toml that has one in a table's header.</summary>
    public const string BootstrapAddress = "^" + HostLabel + @"(\." + HostLabel + ")*(" + Port + ")?$";
    public const string BootstrapAddressMessage =
        "must be a DNS name or an IPv4 address with an optional port, such as 10.0.0.5:29954, without scheme and path; use a name for IPv6";

    public const string AnyImage = "^[A-Za-z0-9]([-A-Za-z0-9._]|:[A-Za-z0-9_]|/[A-Za-z0-9])*(@sha256:[0-9a-f]{64})?$";
    public const string AnyImageMessage = "must be an image reference as in a pod, such as docker.io/library/redis:7 or one with @sha256:...";

    public const string LoadedName =
        @"^([a-z0-9]+(-+[a-z0-9]+)*(\.[a-z0-9]+(-+[a-z0-9]+)*)*)(:[0-9]{1,5})?"
        + @"(/[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*)+(:[A-Za-z0-9_][-A-Za-z0-9_.]{0,127}|@sha256:[0-9a-f]{64})$";
    public const string LoadedNameMessage =
        "must be an image with its registry and either a tag or a digest, such as local.peili.invalid/app:1";

    public const string Digest = "^sha256:[0-9a-f]{64}$";
    public const string DigestMessage = "must be sha256: and 64 hexadecimal digits";

    public const string Duration = @"^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$";
    public const string NoDuration = "^0(ms|s|m|h)?$";
    public const string DurationMessage = "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s";

    public const string Quantity = @"^[0-9]{1,15}(\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$";
    public const string QuantityMessage = "must be a quantity, such as 500m, 64Mi or 1Gi";

    public const string Rate = @"^[0-9]{1,12}(k|M|G|Ki|Mi|Gi)?$";
    public const string RateMessage = "must be a number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 256Ki";

    public const string PositiveRate = @"^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$";
    public const string PositiveRateMessage = "must be a positive number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 100M";

    public const string IntOrPercent = "^([1-9][0-9]{0,3}|[1-9][0-9]?%|100%)$";
    public const string IntOrPercentMessage = "must be a number from 1 to 9999 or a percentage from 1% to 100%, because 0 would block updates";

    public const string LabelKey = @"^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$";
    public const string LabelKeyMessage = "must be the name of a label, such as kubernetes.io/arch";

    public const string LabelValue = "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$";
    public const string LabelValueMessage = "must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first and last";

    public const string ObjectName = @"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$";
    public const string ObjectNameMessage = "must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last";

    public const string ShortName = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";
    public const string NamespaceMessage = "must be the name of a namespace: lower-case letters, digits and dashes, without wildcards";

    public const string EnvironmentName = "^[-._A-Za-z][-._A-Za-z0-9]*$";
    public const string EnvironmentNameMessage = "must be the name of a variable: letters, digits, underscores, dashes and dots, and no digit first";

    public const string LogFormat = "^(?i:json|logfmt)?$";

    public const string DecimalNumber = "^[0-9]+$";
    public const string DecimalNumberMessage = "must be a decimal number";

    private const string HostLabel = "[A-Za-z0-9]+(-+[A-Za-z0-9]+)*";
    private const string Port = ":([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])";
}
