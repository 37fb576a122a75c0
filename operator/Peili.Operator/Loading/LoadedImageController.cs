using System.Threading.Channels;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Resources;

namespace Peili.Operator.Loading;

/// <summary>Reconciles all LoadedImages together, because they share the budget and each agent's list.</summary>
internal sealed partial class LoadedImageController(
    OperatorOptions options,
    ApiClient client,
    ClusterCache cache,
    ClusterWriter writer,
    AgentReports reports,
    AgentPoller poller,
    AgentAddresses addresses,
    LoadRequests requests,
    AbandonedUploads abandoned,
    TimeProvider time,
    ILogger<LoadedImageController> logger)
{
    private const string OperatorSelector = "app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    /// <summary>Somebody waits for the copies of a new image, and agents announce a change only every two seconds.</summary>
    private static readonly TimeSpan s_shortPeriod = TimeSpan.FromMilliseconds(200);

    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private LoadPlan? _plan;
    private string[]? _operatorImages;

    /// <summary>True while there is no LoadedImage, and no agent that responds has a name. No timer runs then.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        cache.LoadedImages.Subscribe(_ => _changed.Writer.TryWrite(true));
        reports.LoadedNamesReported = WakeIfIdle;

        // An incomplete view would make agents drop their copies.
        await cache.LoadedImages.WaitForSyncAsync(cancellationToken);
        await poller.AskedAll.WaitAsync(cancellationToken);
        while (true)
        {
            IsIdle = false;
            try
            {
                await ReconcileAsync(cancellationToken);
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                LogFailed(failure is ApiException ? null : failure, failure.Message);
            }

            if (IsIdle)
            {
                await _changed.Reader.ReadAsync(cancellationToken);
                continue;
            }

            var copying = FindCopying();
            using var period = new CancellationTokenSource(copying.Count > 0 ? s_shortPeriod : s_period, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(period.Token, cancellationToken);
            Task change = _changed.Reader.ReadAsync(either.Token).AsTask();
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Parallel.ForEachAsync(copying.Select(node => node.Node), cancellationToken, AskAsync);
        }
    }

    /// <summary>A node that was down during the last unload returns with its names and pins.</summary>
    private void WakeIfIdle()
    {
        // Not IsIdle: the report may arrive during the reconcile that sets it.
        if (cache.LoadedImages.Items.Count == 0)
        {
            _changed.Writer.TryWrite(true);
        }
    }

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        var images = cache.LoadedImages.Items.Values.ToList();
        await Parallel.ForEachAsync(FindUploaded(images), cancellationToken, AskAsync);
        var mirrors = cache.Mirrors.Items.Values
            .Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror && mirror.Metadata.DeletionTimestamp is null)
            .ToDictionary(mirror => mirror.Key.Name, mirror => new MirrorNodes(mirror), StringComparer.Ordinal);
        var nodes = ObserveNodes(mirrors);
        var admission = new LoadAdmission(
            [.. mirrors.Values.Select(mirror => mirror.Spec.LoadedImages)],
            images.Count == 0 ? [] : await ListSystemImagesAsync(cancellationToken));
        _plan = new LoadPlan(images, nodes, admission, _plan);
        await requests.SendAsync(_plan, nodes, cancellationToken);
        foreach (var node in nodes.Select(node => node.Node).Where(node => requests.ErrorOf(node.Name) is not null))
        {
            mirrors[node.Mirror!].AddFailure(node, $"its agent has not confirmed the name: {requests.ErrorOf(node.Name)}");
        }

        foreach (var planned in _plan.Images)
        {
            var error = planned.UploadNode is { } node ? requests.ErrorOf(node.Name) : null;
            var status = LoadStatusReport.Of(planned, error, mirrors.Values, time.GetUtcNow());
            await WriteStatusAsync(planned.Image, status, cancellationToken);
        }

        await abandoned.WithdrawAsync(images, cancellationToken);
        IsIdle = images.Count == 0 && !requests.Failed.Any() && !nodes.Exists(node => node.IsReachable && node.Status.Version != 0);
    }

    /// <summary>Adds each node with an agent to its RegistryMirror, and returns those that can load images.</summary>
    private List<LoadNode> ObserveNodes(Dictionary<string, MirrorNodes> mirrors)
    {
        var now = time.GetUtcNow();
        var nodes = new List<LoadNode>();
        foreach (var node in cache.Nodes.Items.Values.Where(addresses.HasAgent))
        {
            if (!mirrors.TryGetValue(node.Mirror!, out var mirror))
            {
                continue;
            }

            var report = reports.Of(node.Name);
            mirror.Add(node, report);
            if (report?.Reply is { Loading: { } status, Released: false } reply)
            {
                var silence = now - report.UnreachableSince;
                nodes.Add(new LoadNode(node, mirror.Spec.LoadedImages, status, silence) { IsReady = reply.NotReady == "" });
            }
        }

        return nodes;
    }

    private async Task<IEnumerable<string>> ListSystemImagesAsync(CancellationToken cancellationToken)
    {
        if (_operatorImages is null)
        {
            var operators = new ListOptions { Namespace = options.Namespace, LabelSelector = OperatorSelector };
            var pods = await client.ListAsync(Kinds.Pod, operators, cancellationToken);
            _operatorImages = [.. pods.Items.SelectMany(pod => pod.Spec?.Containers ?? []).Select(container => container.Image ?? "")];
        }

        return cache.Mirrors.Items.Values.SelectMany(mirror => new[] { mirror.Spec.Agent.Image, mirror.Spec.Bootstrap.SandboxImage })
            .Concat(reports.All.Select(report => report.Value.Reply?.SandboxImage))
            .Concat(_operatorImages).Append(options.AgentImage).OfType<string>().Distinct(StringComparer.Ordinal);
    }

    private async Task WriteStatusAsync(LoadedImage image, LoadedImageStatus status, CancellationToken cancellationToken)
    {
        if (image.Status is { } before && StatusJson.Same(before, status, CrdJson.Default.LoadedImageStatus))
        {
            return;
        }

        try
        {
            await writer.ApplyStatusAsync(
                CrdKinds.LoadedImage, image.Key.Name, status, CrdJson.Default.LoadedImageStatus, cancellationToken, mirror: "");
        }
        catch (ApiException gone) when (gone.IsNotFound)
        {
            // It was unloaded meanwhile.
        }
    }

    /// <summary>The nodes of uploads that have just ended. Their last report may still say that the image is lost.</summary>
    private IEnumerable<Node> FindUploaded(List<LoadedImage> images)
    {
        var names = images.Where(image => image.Spec.Upload is null).Select(image => image.Status?.UploadNode ?? "")
            .Distinct(StringComparer.Ordinal);
        return names.Select(name => cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name))).OfType<Node>();
    }

    /// <summary>The nodes that work on the copy of an image, and have not failed.</summary>
    private List<LoadNode> FindCopying() =>
    [
        .. (_plan?.Images ?? [])
            .SelectMany(
                image => image.Keepers.Where(node => node.CopyOf(image.Image.Spec.Content!.Digest) is null or { State: CopyState.Copying }))
            .Where(node => node.IsReachable && node.IsReady && requests.ErrorOf(node.Name) is null)
            .DistinctBy(node => node.Name, StringComparer.Ordinal),
    ];

    private async ValueTask AskAsync(Node node, CancellationToken cancellationToken)
    {
        if (addresses.Of(node) is { } agent)
        {
            await poller.AskAsync(node.Name, agent, cancellationToken);
        }
    }

    [LoggerMessage(EventId = 601, Level = LogLevel.Warning, Message = "Reconcile of the LoadedImages failed, retrying: {Reason}")]
    private partial void LogFailed(Exception? exception, string reason);
}
