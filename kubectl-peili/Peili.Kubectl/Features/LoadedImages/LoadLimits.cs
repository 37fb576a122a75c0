using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Checks names, their number and the budget against the RegistryMirrors, before anything is sent.</summary>
internal sealed class LoadLimits
{
    private const int MaxNamesInMessage = 5;
    private const int MaxPatchAttempts = 5;

    private readonly LoadOptions _options;
    private readonly List<RegistryMirror> _mirrors;

    /// <summary>Also those that only inspect. An image is admitted only if each allows its name.</summary>
    private readonly List<RegistryMirror> _allMirrors;
    private readonly List<string> _prefixes;

    /// <exception cref="LoadException">No RegistryMirror mirrors.</exception>
    public LoadLimits(LoadOptions options, IEnumerable<RegistryMirror> mirrors)
    {
        _options = options;
        _allMirrors = [.. mirrors];
        _mirrors = [.. _allMirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror)];
        _prefixes = [.. _mirrors.SelectMany(mirror => mirror.Spec.LoadedImages.Prefixes)];
        if (_mirrors.Count == 0)
        {
            throw new LoadException("no RegistryMirror has spec.mode Mirror, so no node can store an image");
        }
    }

    public string SuggestedPrefix => _prefixes.FirstOrDefault(LoadedImageNames.DefaultDomain);

    /// <summary>Checks the names alone.</summary>
    /// <exception cref="LoadException">One is not allowed, and the user has not asked to allow it.</exception>
    public void CheckNames(IReadOnlyList<ImageReference> names)
    {
        if (ExplainNames(names) is { } message)
        {
            throw new LoadException(message);
        }
    }

    public LoadForecast Forecast(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var refused = FindRefused(images.Select(image => image.Name!));
        var loading = images.ToDictionary(image => image.Name!.ToString(), ImageSelection.ContentOf, StringComparer.Ordinal);
        return LoadForecast.Of(existing, loading, _mirrors.Select(mirror => WithPrefixes(mirror, FindPrefixes(mirror, refused))));
    }

    /// <summary>Returns false if the images exceed the budget or the number of names.</summary>
    public bool HasRoomFor(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var forecast = Forecast(images, existing);
        return forecast.Names <= LoadedImageNames.MaxNames && forecast.TooSmall.Count == 0;
    }

    /// <summary>Checks everything. Then it adds the missing prefixes, if the user has asked for that.</summary>
    /// <exception cref="LoadException">The images do not fit, and nothing was changed. The message has all remedies.</exception>
    /// <exception cref="ApiException">The user may not change a RegistryMirror.</exception>
    public async Task AdmitAsync(
        Installation installation,
        IReadOnlyList<ArchiveImage> images,
        IReadOnlyList<LoadedImage> existing,
        Action<string> writeLine,
        CancellationToken cancellationToken)
    {
        Check(images, existing);
        var moving = FindMovingAdmitted(images, existing);
        var lacking = FindRefused(images.Select(image => image.Name!)).Union(_options.AllowsNames ? moving : []).ToList();
        foreach (var mirror in _allMirrors.Where(mirror => FindLacking(mirror, lacking).Count > 0))
        {
            await AddPrefixesAsync(installation.Client, mirror, lacking, writeLine, cancellationToken);
        }

        foreach (var warning in ListWithdrawals(images, existing))
        {
            writeLine($"warning: {warning}");
        }
    }

    /// <summary>Describes the pools that resolve an admitted tag now, and will not resolve its new image.</summary>
    public IEnumerable<string> ListWithdrawals(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var moving = _options.AllowsNames ? [] : FindMovingAdmitted(images, existing);
        foreach (var mirror in _mirrors)
        {
            var names = FindLacking(mirror, moving).FindAll(name => MirrorScope.FindRemedy(mirror.Spec, name, digest: "") is null);
            if (names.Count > 0)
            {
                var advice = AdviceFor(mirror, SpecOf("prefixes", ListOf(mirror, FindPrefixes(mirror, names))));
                yield return $"the RegistryMirror {mirror.Key.Name} does not allow {NameList.Join(names, MaxNamesInMessage)}, so its pods "
                    + $"get the registry's image, or none, in place of the new build. Allow it:{advice}";
            }
        }
    }

    /// <exception cref="LoadException">The images do not fit. The message has all remedies.</exception>
    public void Check(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        if (Explain(images, existing) is { } message)
        {
            throw new LoadException(message);
        }
    }

    /// <summary>Returns why the images do not fit, with all remedies; null if they do.</summary>
    public string? Explain(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var names = images.Select(image => image.Name!).ToList();
        var forecast = Forecast(images, existing);
        string?[] problems = [ExplainNames(names), ExplainCount(forecast), ExplainBudget(forecast)];
        return problems.Any(problem => problem is not null) ? string.Join('\n', problems.OfType<string>()) : null;
    }

    /// <summary>Returns the admitted tags that get another image, which is checked anew.</summary>
    private static List<ImageReference> FindMovingAdmitted(IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing)
    {
        var digests = existing.Where(image => image.IsAdmitted()).ToLookup(image => image.Spec.Image, image => image.Spec.Content!.Digest);
        var moving = images.Where(image => digests[$"{image.Name}"].Any(digest => digest != $"{image.Target.Digest}"));
        return [.. moving.Select(image => image.Name!)];
    }

    private static List<ImageReference> FindLacking(RegistryMirror mirror, List<ImageReference> names) =>
        names.FindAll(name => !LoadedImageNames.IsAllowed(mirror.Spec.LoadedImages.Prefixes, name.ToString()));

    private static async Task AddPrefixesAsync(
        ApiClient client,
        RegistryMirror mirror,
        List<ImageReference> refused,
        Action<string> writeLine,
        CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var added = FindPrefixes(mirror, FindLacking(mirror, refused));
            var patch = new JsonObject { ["spec"] = SpecOf("prefixes", ListOf(mirror, added)) };

            // The patch replaces the list, and must not undo another change. Each status of the operator is a conflict too.
            patch["metadata"] = new JsonObject { ["resourceVersion"] = mirror.Metadata.ResourceVersion };
            try
            {
                await client.PatchAsync(CrdKinds.RegistryMirror, mirror.Key, Patch.Merge(patch), cancellationToken);
                ReportPrefixes(mirror, added, writeLine);
                return;
            }
            catch (ApiException changed) when (changed.IsConflict && attempt < MaxPatchAttempts)
            {
                mirror = await client.GetAsync(CrdKinds.RegistryMirror, mirror.Key, cancellationToken)
                    ?? throw new LoadException($"the RegistryMirror {mirror.Key.Name} was deleted meanwhile");
            }
        }
    }

    private static void ReportPrefixes(RegistryMirror mirror, IReadOnlyList<string> added, Action<string> writeLine)
    {
        foreach (var prefix in added)
        {
            writeLine($"RegistryMirror {mirror.Key.Name}: allowed {prefix}");
        }

        if (HelmAdvice.MayResetPrefixes(mirror))
        {
            var advice = HelmAdvice.SetValues(mirror, SpecOf("prefixes", ListOf(mirror, added)));
            writeLine($"warning: prefixes in Helm's values replace these in the next upgrade. {advice}");
        }
    }

    private static IReadOnlyList<string> FindPrefixes(RegistryMirror mirror, List<ImageReference> refused)
    {
        var room = LoadedImagesSpec.MaxPrefixes - mirror.Spec.LoadedImages.Prefixes.Count;
        return NarrowPrefixes.Find(refused.Select(name => name.QualifiedRepository), room) ?? throw new LoadException(
            $"the RegistryMirror {mirror.Key.Name} has no room for the prefixes of these names: spec.loadedImages.prefixes takes "
            + $"{LoadedImagesSpec.MaxPrefixes}. Replace some of them by their registry");
    }

    private static RegistryMirror WithPrefixes(RegistryMirror mirror, IEnumerable<string> added)
    {
        var limits = mirror.Spec.LoadedImages;
        return mirror with { Spec = mirror.Spec with { LoadedImages = limits with { Prefixes = [.. limits.Prefixes, .. added] } } };
    }

    private static JsonArray ListOf(RegistryMirror mirror, IEnumerable<string> added) =>
        [.. mirror.Spec.LoadedImages.Prefixes.Concat(added).Select(prefix => (JsonNode)prefix)];

    private static JsonObject SpecOf(string field, JsonNode value) => new() { ["loadedImages"] = new JsonObject { [field] = value } };

    private static string? ExplainCount(LoadForecast forecast) => forecast.Names > LoadedImageNames.MaxNames
        ? $"the cluster would have {forecast.Names} loaded names, and can have {LoadedImageNames.MaxNames}. Unload others, or load fewer"
        : null;

    private List<ImageReference> FindRefused(IEnumerable<ImageReference> names) =>
        [.. names.Where(name => !LoadedImageNames.IsAllowed(_prefixes, name.ToString()))];

    private string AdviceFor(RegistryMirror mirror, JsonObject spec) => $"\n  {MirrorAdvice.Change(mirror, spec, _options.Kubectl)}";

    private string? ExplainNames(IReadOnlyList<ImageReference> names)
    {
        var refused = FindRefused(names);
        if (refused.Count == 0 || _options.AllowsNames)
        {
            return null;
        }

        var message = $"no RegistryMirror allows loading {NameList.Join(refused, MaxNamesInMessage)}.";
        if (_prefixes.Count > 0 && _options.Command is { } command)
        {
            var newName = $"{SuggestedPrefix}/{(names.Count == 1 ? ImageSelection.ShortNameOf(refused[0]) : "")}";
            message += $"\nLoad it under another name, and use that name in your pods:\n  {command} --as {newName}";
        }

        message += "\nTo keep the name, add --allow-names, or allow it as follows. Whoever may load can then replace it on every node:";
        var changes = _allMirrors.Select(mirror => AdviceFor(mirror, SpecOf("prefixes", ListOf(mirror, FindPrefixes(mirror, refused)))));
        return message + string.Concat(changes);
    }

    private string? ExplainBudget(LoadForecast forecast)
    {
        if (forecast.TooSmall is not [var first, ..])
        {
            return null;
        }

        var changes = forecast.TooSmall.Select(mirror => AdviceFor(mirror, SpecOf("maxSize", forecast.SuggestedMaxSize)));
        return $"the loaded images would need {ByteCount.Format(forecast.Bytes)}, but spec.loadedImages.maxSize is "
            + $"{first.Spec.LoadedImages.MaxSize} (OverBudget). Unload images, or raise it:{string.Concat(changes)}";
    }
}
