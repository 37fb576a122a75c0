using System.Collections.Concurrent;
using Peili.AgentApi.Reports.LoadedImages;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Common.Workloads;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>
/// Admits loads, and unloads former digests if room is short. No search for their users is certain, so only <see cref="LostFormers"/>
/// go sooner. The plugin does this, because the operator may not read workloads. Thread-safe.
/// </summary>
internal sealed class LoadRoom(Installation installation, AgentLinks links, LoadOptions options, Action<string> writeLine) : IDisposable
{
    private const int MaxUsersShown = 5;

    /// <summary>Two admissions at once would count on the same room, and their additions of prefixes would conflict.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The current images for which there is no room once their tags have moved, by tag.</summary>
    private readonly ConcurrentDictionary<string, Removal> _displaced = new(StringComparer.Ordinal);

    /// <summary>Makes room for a load and the former digests that it will leave. Returns the LoadedImages that exist then.</summary>
    /// <exception cref="LoadException">The images are not allowed or do not fit. Nothing was unloaded.</exception>
    public async Task<IReadOnlyList<LoadedImage>> AdmitAsync(IReadOnlyList<ArchiveImage> images, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var limits = await ReadLimitsAsync(cancellationToken);
            var existing = await LoadedImages.ListAsync(installation, cancellationToken);
            var disks = await ReadDisksAsync(images, existing, cancellationToken);
            var plan = new RoomPlan(limits, images, existing, disks);
            var lost = LostFormers.FindCandidates(images, existing);
            plan.Add(await LostFormers.ChooseAsync(installation.Client, lost, writeLine, cancellationToken));
            await ChooseAsync(plan, cancellationToken);
            await limits.AdmitAsync(installation, images, plan.ListStaying(), writeLine, cancellationToken);
            foreach (var image in images)
            {
                _displaced.TryRemove(image.Name!.ToString(), out _);
            }

            await RemoveAsync(plan, cancellationToken);
            return [.. existing.ExceptBy(plan.Removals.Select(removal => removal.Image.Key), image => image.Key)];
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Gives the content of a tag a name by digest, unless its admission has found no room for that.</summary>
    public async Task KeepFormerAsync(LoadedImage tagged, LoadedContent next, CancellationToken cancellationToken)
    {
        if (FormerDigests.FindFormer(tagged, next.Digest) is not { } former)
        {
            return;
        }

        if (_displaced.TryGetValue(tagged.Spec.Image, out var removal) && removal.Image.Key == former.Key)
        {
            Report(removal);
            return;
        }

        await FormerDigests.KeepAsync(installation.Client, former, writeLine, cancellationToken);
    }

    /// <summary>Restores the limits after uploads, because another command may have counted on the same room. A failure warns.</summary>
    public async Task RecheckAsync(IReadOnlyList<ArchiveImage> uploaded, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var existing = await LoadedImages.ListAsync(installation, cancellationToken);
            if (!existing.Any(FormerDigests.IsFormer))
            {
                return;
            }

            var plan = new RoomPlan(await ReadLimitsAsync(cancellationToken), uploaded, existing, disks: []);
            await ChooseAsync(plan, cancellationToken);
            if (plan.IsWithinLimits)
            {
                await RemoveAsync(plan, cancellationToken);
            }
        }
        catch (Exception failure) when (LoadReport.IsExpected(failure))
        {
            writeLine($"warning: {LoadReport.Describe("cannot check the budget again", failure)}");
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<LoadLimits> ReadLimitsAsync(CancellationToken cancellationToken) =>
        new(options, await installation.ReadMirrorsAsync(cancellationToken));

    private async Task<List<HolderDisk>> ReadDisksAsync(
        IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing, CancellationToken cancellationToken)
    {
        var (rooms, failures) = await AgentSurvey.RunAsync(
            links,
            existing.Where(FormerDigests.IsFormer).SelectMany(image => image.Status?.Nodes ?? []),
            agent => agent.ReadReportAsync(LoadRoutes.Room, LoadJson.Default.DiskRoom, cancellationToken),
            cancellationToken);
        if (failures.Count > 0)
        {
            writeLine($"warning: could not check the room on {NameList.Join([.. failures.Keys])}: {failures.Values.First()}");
        }

        var loading = images.ToDictionary(image => image.Name!.ToString(), ImageSelection.ContentOf, StringComparer.Ordinal);
        return [.. rooms.Keys.Order(StringComparer.Ordinal).Select(node => new HolderDisk(node, rooms[node], existing, loading))];
    }

    /// <exception cref="LoadException">The load needs the room of former digests, and the user may not search for their users.</exception>
    private async Task ChooseAsync(RoomPlan plan, CancellationToken cancellationToken)
    {
        var formers = plan.ListFormers();
        if (formers.Count == 0 || !plan.IsShort)
        {
            return;
        }

        var mentions = new ImageMentions(formers);
        var unread = await mentions.SearchAsync(installation.Client, cancellationToken);
        if (unread.Where(WorkloadKinds.IsOfKubernetes).ToList() is [_, ..] workloads)
        {
            var denial = "room is short, but no earlier build was unloaded, because these may use one and cannot be listed in all "
                + $"namespaces: {string.Join(", ", workloads)}. "
                + $"Unload builds by name, or ask for the role list-workloads: see {MissingPermission.Manual}";
            if (plan.ExplainShortage() is { } shortage)
            {
                throw new LoadException($"{denial}\n{shortage}");
            }

            writeLine($"warning: {denial}");
            return;
        }

        plan.Choose(image => mentions.FindUser(image) is not null);
        foreach (var former in formers.Where(image => mentions.FindUser(image) is not null).Take(MaxUsersShown))
        {
            writeLine($"{former.Spec.Image}: kept for {mentions.FindUser(former)}");
        }

        if (unread.Count > 0)
        {
            writeLine($"warning: could not check all workloads for former images, because these cannot be listed: {NameList.Join(unread)}. "
                + "One that has no pod now can lose its image. Grant list on them in all namespaces");
        }
    }

    private async Task RemoveAsync(RoomPlan plan, CancellationToken cancellationToken)
    {
        foreach (var removal in plan.Removals)
        {
            if (removal.IsDisplaced)
            {
                _displaced[FormerDigests.TagOf(removal.Image)!] = removal;
            }
            else if (await LoadedImages.TryDeleteAsync(installation.Client, removal.Image, IsUnchanged, cancellationToken))
            {
                Report(removal);
            }

            bool IsUnchanged(LoadedImage current) =>
                FormerDigests.IsFormer(current) && OldImages.LastLoadOf(current) == OldImages.LastLoadOf(removal.Image)
                && (removal.Place is not null || LostFormers.CannotReturn(current));
        }
    }

    private void Report(Removal removal)
    {
        var why = removal.Place is null ? "because it was lost with its nodes" : $"to make room {removal.Place}";
        writeLine($"{removal.Image.Spec.Image}: unloaded {why}; its tag was {FormerDigests.TagOf(removal.Image)}");
    }
}
