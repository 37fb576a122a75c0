using Peili.AgentApi;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Pinning;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Tells the operator about this node's loaded images.</summary>
internal sealed class LoadingReport(
    AgentOptions options, ImageStoreWatcher watcher, LoadedNames names, HeldCopies copies, LoadingRoom room) : IStatusSource
{
    public void AddEssentials(StatusReply status)
    {
        if (options.Inspect)
        {
            return;
        }

        var list = names.List;
        var uploaded = list.Stored.Where(image => copies.BlobsOf(image.Digest) is not null);
        var snapshot = watcher.Current ?? ImageStoreSnapshot.Empty;
        status.Loading = new LoadingStatus
        {
            Version = list.Request.Version,
            MaxRequest = AgentMethods.MaxLoadRequest,
            Copies = { list.Kept.UnionBy(uploaded, image => image.Digest).Select(image => copies.Describe(image, snapshot)) },
            CannotPin = ReleaseNumber.TryParse(watcher.State.Version?.Version, out var release) && !ImagePins.IsSupported(release),
        };
        if (status.Loading is { CannotPin: true, Copies.Count: > 0 })
        {
            status.Check?.Findings.Add(new CheckFinding
            {
                Reason = nameof(Finding.PinningUnsupported),
                Severity = nameof(FindingSeverity.Warning),
                Message = $"containerd {release} cannot pin images, so kubelet may delete this node's copies of loaded images",
                Remedy = "Upgrade containerd to 1.6.25, 1.7.10 or newer",
            });
        }
    }

    public void AddDetails(StatusRequest request, StatusReply status)
    {
        try
        {
            status.Loading?.Room = room.Estimate();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The node's check reports a content store that the agent cannot see.
            status.Loading?.ClearRoom();
        }
    }
}
