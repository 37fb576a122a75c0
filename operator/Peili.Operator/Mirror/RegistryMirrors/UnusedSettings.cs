using Peili.Crds;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Finds fields that are set while their feature is off. That is no fault: they may be prepared for later.</summary>
internal static class UnusedSettings
{
    private static readonly RegistryMirrorSpec s_defaults = new();

    /// <summary>Returns a text for each, with the field and the setting that it needs.</summary>
    public static IEnumerable<string> Find(RegistryMirrorSpec spec) =>
    [
        .. Check(
            "spec.privateImages: Refuse or Verified",
            isOn: spec.EffectivePrivateImages != PrivateImages.Serve,
            ("spec.publicImages", spec.PublicImages.Count > 0)),
        .. Check(
            "spec.metrics.mode: Node",
            isOn: spec.Metrics.Mode == MetricsMode.Node,
            ("spec.ports.metrics", spec.Ports.Metrics != s_defaults.Ports.Metrics)),
        .. Check(
            "spec.bootstrap.address",
            isOn: spec.Bootstrap.Address.Length > 0,
            ("spec.bootstrap.port", spec.Bootstrap.Port != s_defaults.Bootstrap.Port),
            ("spec.bootstrap.sandboxImage", spec.Bootstrap.SandboxImage.Length > 0),
            ("spec.bootstrap.rate", spec.Bootstrap.Rate.Length > 0)),
        .. Check(
            "spec.mode: Mirror",
            isOn: spec.Mode == MirrorMode.Mirror,
            ("spec.containerd.remediation", spec.Containerd.Remediation == RemediationMode.Restart)),
    ];

    private static IEnumerable<string> Check(string feature, bool isOn, params (string Name, bool IsSet)[] fields) =>
        fields.Where(field => field.IsSet && !isOn).Select(field => $"{field.Name} has no effect without {feature}.");
}
