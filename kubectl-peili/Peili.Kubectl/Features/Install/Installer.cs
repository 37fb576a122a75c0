using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Delivery.Pipes;
using Peili.Flavors;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>Installs or upgrades Peili. Checks come before the first write, and every write can be repeated.</summary>
internal sealed class Installer(Installation installation, InstallOptions options, Steps steps)
{
    /// <summary>Marks the pipe pods of the plugin.</summary>
    public const string PipeOwner = "plugin";

    private readonly ApiClient _client = installation.Client;

    private NamespacedName ImagesKey => new(installation.Namespace, OwnImages.ConfigMap);

    /// <summary>Returns when the operator runs, with the image that agents will run; null after a dry run.</summary>
    /// <exception cref="IOException">Peili cannot be installed this way. A first installation leaves nothing behind then.</exception>
    public async Task<string?> RunAsync(RolloutWatch watch, CancellationToken cancellationToken)
    {
        using var release = options.Registry is null
            ? await ReleaseImages.OpenAsync(options.Images, options.Version, cancellationToken)
            : null;
        steps.Progress.Say($"querying {installation.Server}");
        var manifests = Manifests.For((await _client.GetVersionAsync(cancellationToken)).GitVersion, installation.Namespace);
        var isUpgrade = await Ownership.CheckAsync(installation, "upgrade", cancellationToken);
        var labels = await PodLabels.ReadAsync(_client, manifests, options.PodLabels, cancellationToken);
        labels.Apply(manifests);
        var mirror = await DefaultMirror.ReadAsync(_client, options, labels, cancellationToken);
        var space = new InstallNamespace(_client, manifests, steps);
        var isPrivileged = await space.CheckAsync(cancellationToken);
        var nodes = (await _client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken)).Items;
        OperatorTolerations.Apply(manifests, options.ToleratedTaints, await installation.ReadDeploymentAsync(cancellationToken));
        var candidates = release is null ? [] : FindCandidates(release, nodes, manifests, mirror);
        var placement = await PlaceOperatorAsync(nodes, manifests, cancellationToken);
        var agentImage = UseImages(manifests, release);
        if (options.IsDryRun)
        {
            if (release is not null && isPrivileged)
            {
                await CheckAdmissionAsync(release, candidates[0][0], cancellationToken);
            }

            await ShowPlanAsync(manifests, candidates, cancellationToken);
            steps.Report($"would run agents of {agentImage}");
            foreach (var change in mirror.DescribeChanges())
            {
                steps.Report($"would {change}");
            }

            Warn(placement);
            return null;
        }

        steps.Report($"{(isUpgrade ? "upgrading to" : "installing")} Peili {options.Version} in {installation.Server}");
        Warn(placement);
        await space.PrepareAsync(cancellationToken);
        if (release is not null)
        {
            var quota = manifests.Single(manifest => manifest.Kind.Kind == "ResourceQuota");
            await SeedAsync(release, candidates, quota, isUpgrade ? null : space, cancellationToken);
        }

        steps.Progress.Say("applying the manifests");
        foreach (var manifest in manifests.Where(manifest => manifest.Kind.Kind != "Namespace"))
        {
            await manifest.ApplyAsync(_client, cancellationToken);
        }

        await steps.WaitAsync(mirror.TryWriteAsync, cancellationToken);
        steps.Report("applied the manifests");
        try
        {
            await watch.WaitForOperatorAsync(agentImage, cancellationToken);
        }
        catch (Exception exception) when (release is null && exception is IOException or TimeoutException)
        {
            await RestoreCopiedImagesAsync(manifests, cancellationToken);
            throw;
        }

        // Until the registry has delivered the operator, new nodes need the copied images.
        if (release is null)
        {
            await _client.DeleteAsync(CoreKinds.ConfigMap, ImagesKey, cancellationToken);
        }

        return agentImage;
    }

    /// <summary>Moves the operator to the host's network if it could not start otherwise. Returns a warning; null for none.</summary>
    private async Task<string?> PlaceOperatorAsync(
        IReadOnlyList<Node> nodes, IReadOnlyList<Manifest> manifests, CancellationToken cancellationToken)
    {
        var pod = Manifests.OperatorPodOf(manifests);
        var reachable = nodes.Where(node => node.CanRunAgents && !node.IsUnreachable).ToList();
        var admitting = reachable.FindAll(node => SeedNodes.AdmitsOperator(node, pod));
        if (reachable.Count > 0 && admitting.Count == 0)
        {
            // With a registry this is no error, because an autoscaler may add a node.
            return SeedNodes.ExplainNoPlace(reachable, pod);
        }

        if (!await HostNetwork.IsNeededAsync(_client, admitting, cancellationToken))
        {
            return null;
        }

        HostNetwork.Apply(manifests, await HostNetwork.FindApiServerAsync(_client, cancellationToken));
        return HostNetwork.Notice;
    }

    private void Warn(string? warning)
    {
        if (warning is not null)
        {
            steps.Report($"warning: {warning}");
        }
    }

    /// <summary>Undoes a failed move to a registry.</summary>
    private async Task RestoreCopiedImagesAsync(IReadOnlyList<Manifest> manifests, CancellationToken cancellationToken)
    {
        if (OwnImages.Read(await _client.GetAsync(CoreKinds.ConfigMap, ImagesKey, cancellationToken)) is { } copied)
        {
            Manifests.UseImages(Manifests.OperatorPodOf(manifests), copied);
            await Manifests.OperatorOf(manifests).ApplyAsync(_client, cancellationToken);
            steps.Report($"rolled the operator back to {copied.NameOf(OwnImages.Operator)}");
        }
    }

    /// <summary>Puts the images into the manifests, and returns the agent's.</summary>
    private string UseImages(IReadOnlyList<Manifest> manifests, ReleaseImages? release)
    {
        var pod = Manifests.OperatorPodOf(manifests);
        if (release is not null)
        {
            Manifests.UseImages(pod, release.Names);
            return release.Names.NameOf(OwnImages.Agent);
        }

        var agent = $"{options.Registry}/{OwnImages.Agent}:{options.Version}";
        Manifests.UseImages(pod, $"{options.Registry}/{OwnImages.Operator}:{options.Version}", agent);
        return agent;
    }

    /// <summary>Returns the candidates for the first copies, one list for each architecture.</summary>
    private List<List<PipeTarget>> FindCandidates(
        ReleaseImages release, IReadOnlyList<Node> nodes, IReadOnlyList<Manifest> manifests, DefaultMirror mirror)
    {
        var flavors = FlavorCatalog.BuiltIn;
        var groups = SeedNodes.Choose(nodes, Manifests.OperatorPodOf(manifests), flavors);
        if (groups.FirstOrDefault(group => !release.Has(group.Key)) is { } lacking)
        {
            var architectures = string.Join(',', groups.Select(group => group.Key).Order(StringComparer.Ordinal));
            throw new IOException(
                $"{lacking.First().Name} is an {lacking.Key} node, and {release.Folder} lacks the images for {lacking.Key}. "
                + $"Build the package with: make package ARCHITECTURES={architectures}");
        }

        return [.. groups.Select(group => group.Select(TargetOf).ToList())];

        PipeTarget TargetOf(Node node) =>
            PipeTarget.Of(installation.Namespace, PipeOwner, node, mirror.SpecOf(node.Mirror), flavors) with { MayListSystemPods = true };
    }

    /// <summary>Copies the images to the first nodes, and then tells the operator of them.</summary>
    /// <param name="release">The images.</param>
    /// <param name="candidates">The nodes of each architecture.</param>
    /// <param name="quota">Admits critical pods on GKE. Only a critical pipe starts on a full node.</param>
    /// <param name="newNamespace">The namespace of a first installation, which is rolled back after a failure; null for an upgrade.</param>
    /// <param name="cancellationToken">Cancels the copies.</param>
    private async Task SeedAsync(
        ReleaseImages release,
        List<List<PipeTarget>> candidates,
        Manifest quota,
        InstallNamespace? newNamespace,
        CancellationToken cancellationToken)
    {
        await PipePod.DeleteLeftoversAsync(_client, installation.Namespace, PipeOwner, cancellationToken);
        var seeder = new Seeder(_client, release, steps);
        var seeds = new List<PipeTarget>();
        try
        {
            await quota.ApplyAsync(_client, cancellationToken);
            await CheckAdmissionAsync(release, candidates[0][0], cancellationToken);
            foreach (var nodes in candidates)
            {
                seeds.AddRange(await seeder.SeedAsync(nodes, cancellationToken));
            }
        }
        catch (Exception exception) when (exception is DeliveryException or ApiException { StatusCode: not null })
        {
            if (newNamespace is not null)
            {
                await RollBackAsync(seeder, quota, newNamespace, cancellationToken);
            }

            throw new IOException($"{exception.Message}. With --registry, the nodes pull the images instead", exception);
        }

        // In this order, because a running operator restores the images that the ConfigMap names.
        await new Manifest(release.Names.ToConfigMap(installation.Namespace)).ApplyAsync(_client, cancellationToken);
        foreach (var seed in seeds)
        {
            await _client.PatchAsync(CoreKinds.Node, seed.Node.Key, OwnImages.MarkNode(release.Names.Tag, seed.Socket), cancellationToken);
        }
    }

    /// <summary>A policy may pass the sandbox image, in which the copy runs, and still rewrite or reject the copied names.</summary>
    private async Task CheckAdmissionAsync(ReleaseImages release, PipeTarget target, CancellationToken cancellationToken)
    {
        foreach (var program in OwnImages.Programs)
        {
            await PipeAdmission.FindAsync(_client, target, release.Names.NameOf(program), cancellationToken);
        }
    }

    /// <summary>A failure in here must not hide the one that caused it.</summary>
    private async Task RollBackAsync(Seeder seeder, Manifest quota, InstallNamespace space, CancellationToken cancellationToken)
    {
        try
        {
            await ImageRemoval.RunAsync(_client, seeder.Touched, steps, cancellationToken);
            await _client.DeleteAsync(quota.Kind, quota.Key, cancellationToken);
            await space.RestoreAsync(cancellationToken);
        }
        catch (Exception exception) when (exception is ApiException or TimeoutException)
        {
            steps.Report($"warning: the cleanup failed ({exception.Message}). kubectl peili uninstall completes it");
        }
    }

    private async Task ShowPlanAsync(
        IReadOnlyList<Manifest> manifests, List<List<PipeTarget>> candidates, CancellationToken cancellationToken)
    {
        foreach (var nodes in candidates)
        {
            var names = string.Join(" and ", nodes.Take(SeedNodes.Wanted).Select(target => target.Node.Name));
            steps.Report($"would copy the {nodes[0].Node.Architecture} images to {names}, and from there to the other nodes");
        }

        foreach (var manifest in manifests)
        {
            var exists = await _client.GetAsync(manifest.Kind, manifest.Key, cancellationToken) is not null;
            steps.Report($"would {(exists ? "update" : "create")} {manifest}");
        }
    }
}
