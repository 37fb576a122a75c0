using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ProviderChecks;

/// <summary>
/// Chooses the image of a provider check, and records the result. Meanwhile only the registry resolves that image. If the nodes served
/// the pod, a grant would renew itself, and kubelet would record the image as open to all pods.
/// </summary>
internal sealed class CheckControl(
    ImageStoreWatcher watcher,
    RegistryPolicy policy,
    NamesWithoutRegistry loaded,
    RegistryOnlyImages registryOnly,
    RegistryHealth health,
    RecentResolutions recent,
    GrantStore store,
    IGrantExchange exchange,
    PoolGrants grants,
    TimeProvider time) : IDisposable
{
    /// <summary>A repository counts as refused when the registry lacks this many of its images, or all.</summary>
    private const int MaxMissingImages = 3;

    private const int MaxRememberedImages = 1024;

    /// <summary>Longer than the deadline of the pod.</summary>
    private static readonly TimeSpan s_maxDuration = TimeSpan.FromMinutes(5);

    /// <summary>Time in which kubelet stops retrying the pull of a deleted pod.</summary>
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(10);

    private readonly ExpiringMap<string, bool> _missing = new(MaxRememberedImages, TimeSpan.FromHours(12), time);

    public ControlMethod BeginMethod =>
        new(AgentMethods.BeginCheck, AgentMethods.MaxRequest, async body => await BeginAsync(BeginCheckRequest.Parser.ParseFrom(body)));

    public ControlMethod EndMethod =>
        new(AgentMethods.EndCheck, AgentMethods.MaxRequest, async body => await EndAsync(EndCheckRequest.Parser.ParseFrom(body)));

    public async Task<BeginCheckReply> BeginAsync(BeginCheckRequest request)
    {
        var image = ImagesOf(request.Repository).Shuffle().OrderBy(each => _missing.Contains(each.QualifiedName)).FirstOrDefault();
        if (image is null || IsDown(image.Registry!) || !await IsDueAsync(request.Repository))
        {
            return new BeginCheckReply();
        }

        registryOnly.AddFor(image.QualifiedName, s_maxDuration);
        return new BeginCheckReply { Image = image.QualifiedName };
    }

    public async Task<EndCheckReply> EndAsync(EndCheckRequest request)
    {
        if (!registryOnly.ContainsTemporarily(request.Image) || ContentRequest.Parse(request.Image) is not { } image)
        {
            return new EndCheckReply { VoidReason = "the agent has restarted or timed out, so the nodes may have served the pod" };
        }

        registryOnly.AddFor(request.Image, s_linger);
        if (request.Result == CheckResult.NotFound)
        {
            _missing.Set(request.Image, true);
        }

        if (FindVoidReason(image, request.Result) is { } reason)
        {
            return new EndCheckReply { VoidReason = reason };
        }

        // Each request to a holder has its own timeout.
        await grants.RecordProviderAsync(image.QualifiedRepository, request.Result == CheckResult.Pulled, CancellationToken.None);
        return new EndCheckReply();
    }

    public void Dispose() => _missing.Dispose();

    private string? FindVoidReason(ContentRequest image, CheckResult result)
    {
        var resolution = recent.Find(image) is { } last && last.Content.Digest == image.Digest ? last : null;
        var repository = image.QualifiedRepository;
        return result switch
        {
            CheckResult.Pulled => null,
            not (CheckResult.Denied or CheckResult.NotFound) => "the pod has no result",
            _ when resolution?.Answer is { IsOutage: true } || IsDown(image.Registry!) => "the registry is down",

            // kubelet pulls without credentials when its provider fails. If that lasts, the grant expires.
            _ when resolution is { Credentials.HasSecret: false } && grants.IsOpenToPods(store.Get(repository)) =>
                "the credential provider returned no token",
            CheckResult.NotFound when HasImageToTry(repository) => "the registry does not have this image",
            _ => null,
        };
    }

    private bool HasImageToTry(string repository)
    {
        var images = ImagesOf(repository);
        return images.Count(image => _missing.Contains(image.QualifiedName)) < Math.Min(images.Count, MaxMissingImages);
    }

    /// <summary>Without pulls, only a refresh notices the end of an outage.</summary>
    private bool IsDown(string registry) => health.Read(registry).IsDownForAll && health.Read(registry, mayRefresh: true).IsDownForAll;

    /// <summary>The result of a check on another holder may have missed this node.</summary>
    private async Task<bool> IsDueAsync(string repository)
    {
        var list = store.Get(repository);
        return grants.NeedsProviderCheck(list)
            && grants.NeedsProviderCheck(await exchange.ReadAsync(list, read => !grants.NeedsProviderCheck(read), CancellationToken.None));
    }

    /// <summary>Returns the images by digest, so that the pod downloads nothing and moves no tag.</summary>
    private List<ContentRequest> ImagesOf(string repository) =>
    [
        .. (watcher.Current ?? ImageStoreSnapshot.Empty).Targets
            .Where(target => target.Key.StartsWith(repository, StringComparison.Ordinal) && policy.Allows(target.Key, target.Value))
            .Select(target => ContentRequest.Parse(target.Key) is { } image && !loaded.HasNoRegistry(image) ? image.At(target.Value) : null)
            .OfType<ContentRequest>()
            .Where(image => image.QualifiedRepository == repository)
            .DistinctBy(image => image.Digest),
    ];
}
