using Peili.Crds;

namespace Peili.Operator.Common;

/// <summary>Finds the numbers that select another rule than their default does. That is no fault, but a user may not expect it.</summary>
internal static class SwitchedRules
{
    private static readonly RegistryMirrorSpec s_defaults = new();

    /// <summary>Returns a text for each, with the field and what it has switched.</summary>
    public static IEnumerable<string> Find(RegistryMirrorSpec spec)
    {
        if (DescribeReleasePercent(spec.KeepLayers) is { } release)
        {
            yield return release;
        }

        if (spec.KeepLayers.Mode == s_defaults.KeepLayers.Mode && spec.KeepLayers.MaxPercent != s_defaults.KeepLayers.MaxPercent)
        {
            yield return $"spec.keepLayers.maxPercent is {spec.KeepLayers.MaxPercent}, so the layers of ImageSets count against it too. "
                + $"Only the default, {s_defaults.KeepLayers.MaxPercent}, exempts them.";
        }

        if (spec.Relay.Mode is RelayMode.Off or RelayMode.Disabled)
        {
            yield break;
        }

        if (RateOf(spec.Relay) is > 0 and var rate && rate != RateOf(s_defaults.Relay))
        {
            yield return $"spec.relay.minRate is {spec.Relay.MinRate}, so nodes also leave a peer that downloads more slowly from the "
                + $"registry, and download the layer themselves. The default, {s_defaults.Relay.MinRate}, and 0 exempt such a peer.";
        }

        if (WaitOf(spec.Relay) < WaitOf(s_defaults.Relay))
        {
            yield return $"spec.relay.wait is {spec.Relay.Wait}, so it also limits the wait for a peer that is still downloading. "
                + $"The default, {s_defaults.Relay.Wait}, and longer times do not.";
        }
    }

    /// <summary>Returns null for the default.</summary>
    public static string? DescribeReleasePercent(KeepLayersSpec layers)
    {
        if (layers.ReleasePercent == s_defaults.KeepLayers.ReleasePercent)
        {
            return null;
        }

        return $"spec.keepLayers.releasePercent is {layers.ReleasePercent}, so a fuller disk also releases the layers of running pods and "
            + "ImageSets, and takes no loaded image. "
            + $"Only the default, {s_defaults.KeepLayers.ReleasePercent}, lets those fill the disk to 84.5 %.";
    }

    private static decimal? RateOf(RelaySpec relay) => Quantity.TryParse(relay.MinRate, out var rate) ? rate : null;

    private static TimeSpan? WaitOf(RelaySpec relay) => GoDuration.TryParse(relay.Wait, out var wait) ? wait : null;
}
