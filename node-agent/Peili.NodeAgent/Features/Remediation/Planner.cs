using System.Text;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Containerd.Toml;
using Peili.Flavors;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>Says what <c>remediate</c> would do on a host, and touches nothing.</summary>
/// <param name="host">The host.</param>
/// <param name="flavor">What kind of node it is.</param>
/// <param name="configFile">The host's path of containerd's root configuration file.</param>
/// <param name="hostsDirectory">The folder that the agent writes hosts.toml files to, by the host's path.</param>
/// <param name="release">The containerd that runs there.</param>
/// <param name="statePath">Where the backups of these hosts.toml files are.</param>
/// <param name="isWritten">Whether an agent is known to write to <paramref name="hostsDirectory"/>, and not only expected to.</param>
internal sealed class Planner(HostRoot host, Flavor flavor, string configFile, string hostsDirectory, ReleaseNumber release, string statePath = "/var/lib/peili", bool isWritten = false)
{
    private const int ImagesVersion = 3;
    private const int CriVersion = 2;

    /// <summary>How many layers are to be unpacked at once; null to leave that as it is.</summary>
    public int? ConcurrentUnpacks { get; init; }

    /// <summary>Makes the plan.</summary>
    /// <exception cref="ConfigurationException">A file of the configuration cannot be read, or is not TOML.</exception>
    public Plan Make()
    {
        var configuration = Read();
        var wish = Wish.Of(configuration, hostsDirectory, isWritten, ConcurrentUnpacks);
        if (ConcurrentUnpacks > 1 && (ParallelUnpacking.WhyIgnored(release, configuration.Images) ?? ParallelUnpacking.Defect(release, configuration.Images)) is { } reason)
        {
            return new Plan(wish, [], reason);
        }

        // A number that somebody wrote into the configuration by hand is gone after the next boot.
        var unpacks = wish.ConcurrentUnpacks ?? (release.HasParallelUnpack ? ConcurrentUnpacks : null);
        var folder = wish.ConfigPath ?? (configuration.Images.HostsDirectories is [var only] ? only : hostsDirectory);
        var here = flavor with { Paths = flavor.Paths with { Hosts = folder } };
        var bootFiles = new BootFiles(host, here).Plan(needsMirroring: !wish.CanMirror, unpacks);
        if (wish.IsFulfilled && configuration is { Refusal: null, CriRefusal: null })
        {
            return new Plan(wish, bootFiles) { IsOnlyForBoot = bootFiles.Count > 0 };
        }

        if (flavor.Remediation.Edits == RemediationKind.None)
        {
            return new Plan(wish, [], flavor.Remediation.Why!);
        }

        if (Wish.Obstacle(configuration) is { } obstacle)
        {
            return new Plan(wish, [], obstacle);
        }

        var plan = flavor.Remediation.Edits == RemediationKind.DropIn ? DropIn(configuration, wish) : Edit(configuration, wish, bootFiles);
        return WithCopies(configuration, plan);
    }

    /// <summary>What containerd read in the other folders of <c>config_path</c> has to be in the one that stays, before it alone counts.</summary>
    private Plan WithCopies(EffectiveConfiguration configuration, Plan plan)
    {
        if (plan is not { Edits.Count: > 0, Wish.ConfigPath: { } folder } || !configuration.Images.ReadsHosts(release))
        {
            return plan;
        }

        var hosts = new HostsDirectory(folder, statePath, host);
        return hosts.FindHidden(configuration.Images.HostsDirectories, release).Select(hidden => $"{hidden.Folder} applies to {hidden.Registry} now, but its directory in {folder} would override it: delete one of them").FirstOrDefault() is { } obstacle
            ? new Plan(plan.Wish, [], obstacle)
            : plan with
            {
                Edits =
                [
                    .. hosts.CopiesFrom(configuration.Images.HostsDirectories, release).Select(copy => FileEdit.Of(host, copy.Path, copy.Content) with { NewMode = copy.Mode }),
                    .. plan.Edits,
                ],
            };
    }

    /// <summary>What the configuration lacks now.</summary>
    /// <exception cref="ConfigurationException">A file of it cannot be read, or is not TOML.</exception>
    public Wish Left() => Wish.Of(Read(), hostsDirectory, isWritten, ConcurrentUnpacks);

    /// <summary>What the configuration says now.</summary>
    /// <exception cref="ConfigurationException">A file of it cannot be read, or is not TOML.</exception>
    private EffectiveConfiguration Read() => ConfigurationReader.Read(host, configFile, release, flavor.MergedDropIns);

    private Plan Edit(EffectiveConfiguration configuration, Wish wish, List<FileEdit> bootFiles)
    {
        using var editor = new ConfigurationEditor(configFile, configuration);
        if (editor.Fulfil(wish) is not { } files)
        {
            return new Plan(wish, [], $"cannot set {wish} in {Names(configuration)} without changing other settings");
        }

        return new Plan(wish, [.. files.Select(file => FileEdit.Of(host, file.Path, file.Content)), .. bootFiles]);
    }

    /// <summary>The flavor merges the file into a configuration of its own making, which only it can say; so nothing but this file is looked at here.</summary>
    private Plan DropIn(EffectiveConfiguration configuration, Wish wish)
    {
        if (wish is not { IsFulfilled: false, KeepsLayers: false, EnablesCri: false })
        {
            var source = wish.KeepsLayers ? configuration.Images.DiscardUnpackedLayers.Source : configuration.CriDisabled?.Source;
            return new Plan(wish, [], $"{source} was not generated by {flavor.Title}");
        }

        if (configuration.Files is [var root, ..] && !K0sDropIn.IsManaged(host.At(configFile)) && root.Document.Find("imports") is null)
        {
            return new Plan(wish, [], $"{configFile} is not managed by {flavor.Title} and imports no drop-ins: set {wish} in it yourself");
        }

        var version = release.MaxConfigVersion >= ImagesVersion ? ImagesVersion : CriVersion;
        var documents = new Dictionary<string, TomlDocument>(StringComparer.Ordinal);
        if (wish.ConfigPath is { } folder)
        {
            Set(configuration.Images.ConfigPath.Source, placement => placement.ConfigPath, folder);
        }

        if (wish.ConcurrentUnpacks is { } unpacks)
        {
            Set(configuration.ConcurrentUnpacks.Source, _ => Placement.ConcurrentUnpacks, unpacks);
        }

        return new Plan(wish, [.. documents.Select(file => FileEdit.Of(host, file.Key, file.Value.ToUtf8()))])
        {
            NewFolder = wish.ConfigPath is { } named && K0sWatch.SeesCreationOf(host, named) ? named : null,
        };

        void Set(SettingSource? now, Func<Placement, TomlStep[]> place, TomlValue value)
        {
            // A drop-in of the administrator's that has the setting may be read after ours.
            var path = now?.File is { } winner && Path.GetDirectoryName(winner) == flavor.Paths.DropIns ? winner : flavor.Remediation.Path!;
            var real = host.At(path);
            try
            {
                var document = documents[path] = documents.GetValueOrDefault(path)
                    ?? TomlDocument.Parse(File.Exists(real) ? File.ReadAllBytes(real) : Encoding.UTF8.GetBytes($"version = {version}\n"), path);
                document.Set(place(Placement.In(document, version, release, place).First()), value);
            }
            catch (Exception exception) when (exception is TomlException or InvalidOperationException)
            {
                throw new ConfigurationException($"{path}: {exception.Message}", exception);
            }
        }
    }

    private string Names(EffectiveConfiguration configuration) =>
        configuration.Files.Count == 0 ? configFile : string.Join(", ", configuration.Files.Select(file => file.Path));
}
