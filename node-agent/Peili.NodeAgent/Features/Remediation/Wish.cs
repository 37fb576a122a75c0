using Peili.Containerd;
using Peili.Containerd.Configuration;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>What containerd's configuration should say and does not.</summary>
/// <param name="ConfigPath">The one folder that <c>config_path</c> should name; null where it may stay as it is.</param>
/// <param name="KeepsLayers">Whether <c>discard_unpacked_layers</c> must be switched off.</param>
/// <param name="EnablesCri">Whether the CRI plugin must be taken out of <c>disabled_plugins</c>.</param>
/// <param name="ConcurrentUnpacks">What <c>max_concurrent_unpacks</c> should be; null where it may stay as it is.</param>
internal sealed record Wish(string? ConfigPath, bool KeepsLayers, bool EnablesCri, long? ConcurrentUnpacks)
{
    /// <summary>Whether everything that mirroring needs is as it should be.</summary>
    public bool CanMirror => ConfigPath is null && !KeepsLayers && !EnablesCri;

    /// <summary>Whether everything is as it should be.</summary>
    public bool IsFulfilled => CanMirror && ConcurrentUnpacks is null;

    /// <summary>What is wrong with a configuration.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="hostsDirectory">The folder that the agent writes hosts.toml files to.</param>
    /// <param name="isWritten">Whether it is known to do so, and not only to be expected.</param>
    /// <param name="unpacks">How many layers somebody asked to have unpacked at once; null if nobody did.</param>
    public static Wish Of(EffectiveConfiguration configuration, string hostsDirectory, bool isWritten, long? unpacks) => new(
        FolderFor(configuration, hostsDirectory, isWritten), configuration.Images.DiscardUnpackedLayers.Value, configuration.CriDisabled is not null,
        UnpacksFor(configuration, unpacks));

    /// <summary>
    /// Why nobody but the file's owner can mend a configuration; null when we can. Deprecated tables do not go together with <c>config_path</c>, and to delete them
    /// would lose somebody's mirrors and certificates.
    /// </summary>
    public static string? Obstacle(EffectiveConfiguration configuration) => configuration switch
    {
        { Refusal: { } refusal } => $"{refusal.Source}: {refusal.Value}",
        { Images.Mirrors: [var mirror, ..] } => $"{mirror.Source}: registry.mirrors is set for {mirror.Value}",
        { Images.ConfigsWithTls: [var config, ..], Release.RejectsTlsWithConfigPath: true } =>
            $"{config.Source}: registry.configs.\"{config.Value}\".tls is set",
        _ => null,
    };

    /// <summary>In words, for people.</summary>
    public override string ToString() => string.Join(", ", new[]
    {
        ConfigPath is null ? null : $"config_path = \"{ConfigPath}\"",
        KeepsLayers ? "discard_unpacked_layers = false" : null,
        EnablesCri ? "the CRI plugin enabled" : null,
        ConcurrentUnpacks is null ? null : $"{ParallelUnpacking.Key} = {ConcurrentUnpacks}",
    }.OfType<string>());

    /// <summary>Keeping layers puts a number into effect that had none. Where that would do harm, layers stay unpacked one at a time.</summary>
    private static long? UnpacksFor(EffectiveConfiguration configuration, long? asked)
    {
        var (now, images) = (configuration.ConcurrentUnpacks.Value, configuration.Images);
        var wouldHarm = now > 1 && images.DiscardUnpackedLayers.Value && ParallelUnpacking.Defect(configuration.Release, images) is not null;
        var wanted = asked ?? (wouldHarm ? 1 : now);
        return wanted == now ? null : wanted;
    }

    /// <summary>A list works only while something keeps containerd from its transfer service; a single other folder is honoured.</summary>
    private static string? FolderFor(EffectiveConfiguration configuration, string usual, bool isWritten)
    {
        var folders = configuration.Images.HostsDirectories;
        return folders is not [var first, ..] ? usual
            : !configuration.Images.IsList || !configuration.Release.PullsByTransfer ? null
            : isWritten || configuration.Images.ConfigPath.Source is null || folders.Contains(usual) ? usual
            : first;
    }
}
