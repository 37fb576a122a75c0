using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Uploads images, from archives or pushed, to the agents that the operator chooses. Thread-safe.</summary>
internal sealed class ImageUploader(
    Installation installation, AgentLinks links, LoadRoom room, LoadOptions options, Action<string> writeLine) : IDisposable
{
    /// <summary>A small image mostly waits for the operator, which plans all waiting uploads in one pass.</summary>
    public const int MaxConcurrentUploads = 8;

    /// <summary>After so many failures without progress, the node itself may be gone.</summary>
    private const int FailuresPerNode = 4;

    private const int MaxAdmissions = 4;

    /// <summary>An upload gives up when so many nodes cannot store it.</summary>
    private const int MaxRefusals = 8;

    /// <summary>Covers the failover of the operator.</summary>
    private static readonly TimeSpan s_operatorTimeout = TimeSpan.FromSeconds(45);

    /// <summary>After Ctrl-C the process has five seconds.</summary>
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan s_outageTimeout = TimeSpan.FromMinutes(3);

    /// <summary>A way to the agents that has never worked is more likely blocked than interrupted.</summary>
    private static readonly TimeSpan s_firstContactTimeout = TimeSpan.FromSeconds(20);

    private readonly DiffIdCheck _diffIds = new();
    private readonly ConcurrentDictionary<string, bool> _checkedRegistries = new(StringComparer.Ordinal);
    private volatile bool _hasReachedAgent;
    private bool _hasWarnedOfSingleNode;
    private bool _hasNotedRegistry;

    /// <summary>Returns when one node has pinned the image, and the name means it. After a failure the name is as it was.</summary>
    /// <param name="image">An image with a name that <see cref="LoadRoom"/> has admitted.</param>
    /// <param name="loaded">What the cluster has.</param>
    /// <param name="progress">Shows the steps of this image.</param>
    /// <param name="cancellationToken">Withdraws the upload.</param>
    public async Task<LoadedImage> UploadAsync(
        ArchiveImage image, LoadedBlobs loaded, Progress progress, CancellationToken cancellationToken)
    {
        var content = loaded.Widen(ImageSelection.ContentOf(image));
        if (image.MissingEntries.Select(digest => digest.ToString()).Except(content.Manifests).FirstOrDefault() is { } missing)
        {
            writeLine($"warning: {image.Name} stays without the entry {missing} of its index, so some releases of containerd cannot "
                + "pull it. Load it again with all entries for its platforms, or without its index");
        }

        var retry = CreateRetry(image.Name!.ToString());
        var known = loaded.Find(image.Name);
        var formerTag = FormerDigests.FindRestoredTag(image, known);
        if (known is not null && IsCurrent(known, content) && FormerDigests.TagOf(known) == formerTag)
        {
            var stamped = await retry.RunAsync(
                () => LoadedImages.StampAsync(installation.Client, known, cancellationToken), cancellationToken);
            if (stamped is not null && IsCurrent(stamped, content))
            {
                writeLine($"{image.Name}: sent 0 of {image.Layers.Count()} layers; it is already loaded");
                return stamped;
            }
        }

        var request = new UploadRequest(installation.Client, image.Name.ToString(), content, known) { FormerTag = formerTag };
        using var running = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var heartbeat = request.KeepAliveAsync(running.Token);
        var verification = _diffIds.VerifyAsync(image, loaded, running.Token);
        var transfer = new BlobTransfer(image, verification, progress)
        {
            OnResponse = () => _hasReachedAgent = true,
            OnProgress = retry.RecordProgress,
        };
        try
        {
            return await retry.RunAsync(() => RepeatAfterRivalsAsync(image, request, AttemptAsync, cancellationToken), cancellationToken);
        }
        catch
        {
            await WithdrawAsync(request);
            throw;
        }
        finally
        {
            await running.CancelAsync();
            await Task.WhenAll(heartbeat, verification).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<LoadedImage> AttemptAsync()
        {
            progress.Say($"requesting the upload of {image.Name}");
            var wantsNewNode = retry.Failures > 0 && retry.Failures % FailuresPerNode == 0;
            var accepted = await TransferAsync(request, transfer, wantsNewNode, cancellationToken);

            progress.Say($"verifying the layers of {image.Name}");
            await verification;
            await room.KeepFormerAsync(accepted, content, cancellationToken);
            var committed = await request.CommitAsync(options.Copies, cancellationToken);
            writeLine($"{image.Name}: sent {image.Layers.Count(transfer.Sent.Contains)} of {image.Layers.Count()} layers "
                + $"({ByteCount.Format(transfer.SentBytes)} of {ByteCount.Format(content.Size)}) to {accepted.Status!.UploadNode}");
            return committed;
        }
    }

    /// <summary>Returns when the image has the copies that the nodes can keep, and prints what stands in the way of its pods.</summary>
    /// <param name="image">What <see cref="UploadAsync"/> has returned.</param>
    /// <param name="start">The timestamp from which the user's timeout counts.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task WaitForCopiesAsync(LoadedImage image, long start, CancellationToken cancellationToken)
    {
        // Policies treat the names of a registry alike.
        var name = LoadedImageNames.Parse(image.Spec.Image);
        if (_checkedRegistries.TryAdd(name.Registry, true)
            && await NameAdmission.CheckAsync(installation, name, cancellationToken) is { } warning)
        {
            writeLine($"warning: {warning}");
        }

        if (MayHaveRegistry(name) && !Interlocked.Exchange(ref _hasNotedRegistry, true))
        {
            writeLine($"note: a node without an agent, such as a new one, gets the registry's image for a name like {name}. Register new "
                + $"nodes with the startup taint {Node.StartupTaint}, or load with --as {LoadedImageNames.DefaultDomain}/");
        }

        var retry = CreateRetry(image.Spec.Image);
        var status = (await retry.RunAsync(WaitAsync, cancellationToken)).Status!;
        writeLine($"{name}: loaded on {string.Join(", ", status.Nodes)}: {status.Find(LoadedImageStatus.Ready)!.Message}");
        if (status.Find(LoadedImageStatus.Degraded) is { Status: "True" } degraded && !IsRepetition(degraded.Reason))
        {
            writeLine($"warning: {degraded.Message}");
        }

        async Task<LoadedImage> WaitAsync()
        {
            // The wait has a deadline of its own, so a link that works again counts as progress.
            if (retry.Failures > 0)
            {
                await installation.Client.GetAsync(CrdKinds.LoadedImage, image.Key, cancellationToken);
                retry.RecordProgress();
            }

            return await LoadedImages.WaitAsync(installation, image, LoadedImageStatus.Ready, start, options.Timeout, cancellationToken);
        }
    }

    public void Dispose() => _diffIds.Dispose();

    /// <summary>RFC 6761 reserves the domain <c>invalid</c>.</summary>
    private static bool MayHaveRegistry(ImageReference name) =>
        !RegistryName.WithoutPort(name.Registry).EndsWith(".invalid", StringComparison.OrdinalIgnoreCase);

    private static async Task WithdrawAsync(UploadRequest request)
    {
        try
        {
            using var deadline = new CancellationTokenSource(s_cleanupTimeout);
            await request.WithdrawAsync(deadline.Token);
        }
        catch (Exception failure) when (failure is ApiException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync(
                $"kubectl peili: cannot withdraw the upload; the operator does so in a minute: {failure.Message}");
        }
    }

    /// <summary>
    /// Sends the blobs to the node that the operator chooses, and returns the object that names it. The operator's report of a node's
    /// room may be old, so a refusal makes it choose again, until it has no better node.
    /// </summary>
    private async Task<LoadedImage> TransferAsync(
        UploadRequest request, BlobTransfer transfer, bool wantsNewNode, CancellationToken cancellationToken)
    {
        var refusals = new Dictionary<string, string>(StringComparer.Ordinal);
        while (true)
        {
            var begun = await request.BeginAsync(wantsNewNode || refusals.Count > 0, cancellationToken);
            var accepted = await LoadedImages.WaitAsync(
                installation, begun, LoadedImageStatus.Uploading, Stopwatch.GetTimestamp(), s_operatorTimeout, cancellationToken);
            var node = accepted.Status!.UploadNode;
            try
            {
                await links.UseAsync(node, agent => transfer.RunAsync(agent, request.Token, cancellationToken), cancellationToken);
                return accepted;
            }
            catch (AgentException refusal) when (refusal.StatusCode == HttpStatusCode.InsufficientStorage)
            {
                var isRepeated = refusals.ContainsKey(node);
                refusals[node] = refusal.Message;
                if (isRepeated || refusals.Count == MaxRefusals)
                {
                    throw new AgentException(string.Join("; ", refusals.Values), refusal);
                }
            }
        }
    }

    /// <summary>Repeats an upload if another command has taken its room, or has replaced it with the same image.</summary>
    private async Task<LoadedImage> RepeatAfterRivalsAsync(
        ArchiveImage image, UploadRequest request, Func<Task<LoadedImage>> attempt, CancellationToken cancellationToken)
    {
        var admissions = 1;
        while (true)
        {
            try
            {
                return await attempt();
            }
            catch (LoadException refusal) when (refusal.Reason == "OverBudget" && admissions < MaxAdmissions)
            {
                admissions++;
                await room.AdmitAsync([image], cancellationToken);
            }
            catch (Exception failure) when (failure is LoadException or AgentException { IsTransient: false })
            {
                if (!await request.WaitForEqualRivalAsync(options.Timeout, cancellationToken))
                {
                    throw;
                }
            }
        }
    }

    /// <summary>A single node is the same news for every image.</summary>
    private bool IsRepetition(string? reason) => reason == "SingleNode" && Interlocked.Exchange(ref _hasWarnedOfSingleNode, true);

    private LinkRetry CreateRetry(string name) => new(
        () => _hasReachedAgent ? s_outageTimeout : s_firstContactTimeout,
        reason => writeLine($"{name}: resuming after a failure: {reason}"),
        TimeProvider.System);

    /// <summary>Returns true if an upload would change nothing.</summary>
    private bool IsCurrent(LoadedImage image, LoadedContent content) =>
        image.Spec is { Upload: null, Content: { } current }
        && current.Digest == content.Digest && current.Manifests.ToHashSet(StringComparer.Ordinal).SetEquals(content.Manifests)
        && (options.Copies is null || options.Copies == image.Spec.Copies)
        && LoadedImages.IsReady(image);
}
