namespace Peili.Crds.Schema;

/// <summary>What users read when a rule refuses, from the server and from the operator alike.</summary>
internal static class Messages
{
    public const string Supported = "must have a value that this version of Peili supports";

    public const string KeyOrExists = "must have the operator Exists if key is unset";

    public const string NoValueWithExists = "must not have a value if the operator is Exists";

    public const string NoExecuteWithSeconds = "must have the effect NoExecute if tolerationSeconds is set";

    public const string NoPeiliVariables = "must not begin with PEILI_, except PEILI_LOG_FORMAT: these names are reserved for the operator";

    public const string LogFormat = "must have the value json or logfmt if the name is PEILI_LOG_FORMAT";

    public const string ValueOrSource = "must not have both value and valueFrom";

    public const string OneSource = "must have exactly one of fieldRef, resourceFieldRef, configMapKeyRef and secretKeyRef";

    public const string Name =
        "must have a metadata.name of at most 40 lower-case letters, digits and dashes, with a letter or digit first and last: it is part of the names of DaemonSets and labels";

    public const string SomebodyResolves =
        "must not have resolveTags Never together with upstreamFallback false and no additionalMirrors: tags could not be resolved";

    public const string RegistriesAreAsked = "must not have privateImages Refuse together with resolveTags Always: the registry could not check access";

    public const string GrantsNeeded =
        "must not have privateImages Verified together with resolveTags Always or upstream.pullCredentials Ignore: "
        + "no pull would get a grant";

    public const string DrainTimeoutRange = "must be 0s, or between 30s and 24h";

    public const string SilenceRange = "must be between 1s and 30s";

    public const string RegistriesOfMirrors = "must list under registries every registry that one of additionalMirrors lists, or none at all";

    public const string Filter = "must be a regular expression in RE2 syntax, without lookaround and backreferences";

    public const string FilterClasses = "must not contain [: or -[, which agents interpret differently; write [A-Za-z] for [[:alpha:]]";

    public const string DockerHub = "must be docker.io for Docker Hub: containerd uses this name";

    public const string NoOwnLabels =
        "must not select by peili.dev/mirror or peili.dev/flavor: the operator sets these labels on selected nodes";

    public const string ValuesWithIn = "must have values for the operators In and NotIn, and none for Exists and DoesNotExist";

    public const string LinuxOnly = "must not select by kubernetes.io/os other than linux: agents run only on Linux";

    public const string HttpsWithAuthority = "must have an https:// url if caSecretRef is set";

    public const string HttpsWithCredentials = "must have an https:// url if credentialsSecretRef is set: http would send the credentials unencrypted";

    public const string FourPorts = "must be four different ports";

    public const string BootstrapPort = "must have a bootstrap.port that differs from all ports";

    public const string WaitAtMost = "must be at most 1m";

    public const string ImageSetName = "must have a metadata.name of at most 40 lower-case letters, digits and dashes, with a letter or digit first and last: pods are named after it";

    public const string CopiesWithoutWait = "must not have copies together with startupWait: with copies, a new node does not need the images";

    public const string IntervalAtLeast = "must be at least 1m";

    public const string StartupWaitAtMost = "must be at most 1h";
}
