using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A release of Kubernetes, 1.20 to 1.37. It decides what the programs of a cluster are told, and which manifests its server takes.</summary>
/// <param name="Minor">The number behind <c>1.</c></param>
public readonly partial record struct KubernetesRelease(int Minor)
{
    private static readonly ConcurrentDictionary<string, KubernetesRelease> s_known = new(StringComparer.Ordinal);

    /// <summary>Whether the server knows rules in definitions, and policies only in their present version.</summary>
    public bool TakesRules => Minor >= 25;

    /// <summary>The kustomization below config that its users apply.</summary>
    public string Manifests => TakesRules ? "default" : "legacy";

    /// <summary>Whether kubelet speaks version 1 of the CRI, the only one that containerd 2 has.</summary>
    internal bool SpeaksToContainerd2 => Minor >= 23;

    /// <summary>Whether kubelet must be told that it has no Docker. Later it knows no such flag.</summary>
    internal bool NamesRuntime => Minor < 24;

    /// <summary>Whether containerd's socket stands in kubelet's configuration, not among its flags.</summary>
    internal bool ConfiguresRuntime => Minor >= 27;

    /// <summary>Whether kubelet can be told to put up with cgroups of version 1. From 1.35 on it must be.</summary>
    internal bool JudgesCgroups => Minor >= 31;

    /// <summary>Whether pods can mount images, and kubelet keeps records of who may use one.</summary>
    public bool HasImageVolumes => Minor >= 33;

    /// <summary>The features behind <see cref="HasImageVolumes"/> as long as they are off by default.</summary>
    internal IReadOnlyList<string> EarlyFeatures => Minor is 33 or 34 ? ["ImageVolume", "KubeletEnsureSecretPulledImages"] : [];

    /// <summary>What a program answers to <c>--version</c>; it is asked once.</summary>
    /// <exception cref="InvalidOperationException">It is none of Kubernetes'.</exception>
    public static KubernetesRelease Of(string program) => s_known.GetOrAdd(program, static program =>
    {
        var output = Command.Run(program, ["--version"]).Output;
        return TryParse(output) ?? throw new InvalidOperationException($"{program} --version is no release of Kubernetes: {output.Trim()}");
    });

    /// <summary>Reads <c>Kubernetes v1.20.2</c>. One that was built without a number calls itself 0.0, and counts as the newest.</summary>
    internal static KubernetesRelease? TryParse(string version) => Number().Match(version) is not { Success: true } match ? null
        : match.Groups["major"].Value == "0" ? new KubernetesRelease(int.MaxValue)
        : new KubernetesRelease(int.Parse(match.Groups["minor"].ValueSpan, CultureInfo.InvariantCulture));

    /// <inheritdoc/>
    public override string ToString() => Minor == int.MaxValue ? "of no number" : string.Create(CultureInfo.InvariantCulture, $"1.{Minor}");

    [GeneratedRegex(@"\bv(?<major>[01])\.(?<minor>[0-9]{1,3})\b", RegexOptions.NonBacktracking)]
    private static partial Regex Number();
}
