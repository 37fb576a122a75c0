using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// Decides whether the registry or the nodes resolve an image's name, and thereby whether a pull may have the image. A pull begins with
/// that request, and fetches everything else by digest.
/// </summary>
internal sealed class ResolutionPolicy(AgentOptions options, KnownRegistries known, RegistryHealth health, RegistryOnlyImages registryOnly)
{
    /// <summary>Whether registries have a say; otherwise the cluster answers whatever it holds.</summary>
    public bool IsShared => options.ResolveTags != TagResolution.Always;

    /// <summary>Returns true if the nodes resolve an image that they hold. docs/concepts.md has the same table.</summary>
    /// <param name="verdict">What the registry does.</param>
    /// <param name="resolveTags">The setting of that name.</param>
    /// <param name="isTag">True for a tag, false for a digest.</param>
    /// <param name="isRestricted">True if <c>privateImages</c> is <c>Refuse</c> and <c>publicImages</c> does not list the image.</param>
    public static bool NodesResolve(RegistryVerdict verdict, TagResolution resolveTags, bool isTag, bool isRestricted) =>
        (verdict, resolveTags) switch
        {
            _ when isRestricted => false,
            (_, TagResolution.Always) => true,
            (RegistryVerdict.Answers, _) => false,
            (RegistryVerdict.Outage or RegistryVerdict.DeletedKeptImage, TagResolution.Never) => !isTag,
            _ => true,
        };

    /// <summary>Returns true if the nodes resolve an image while its registry has this verdict.</summary>
    public bool NodesResolve(RegistryVerdict verdict, ContentRequest question) => NodesResolve(
        verdict, options.ResolveTags, question.Digest is null,
        registryOnly.Contains(question) || (options.PrivateImages == PrivateImages.Refuse && !IsPublic(question)));

    /// <summary>Returns true if an image's registry has an outage now.</summary>
    /// <param name="question">The request, for something that the cluster holds.</param>
    /// <param name="isSuspect">True if containerd has already asked the registry in vain.</param>
    /// <param name="cancellationToken">Cancels the wait for the registry.</param>
    public async ValueTask<bool> IsOutageAsync(ContentRequest question, bool isSuspect, CancellationToken cancellationToken) =>
        question.Registry is not { } registry
        || (MayProbe(question) && !await health.IsUpAsync(registry, question.Path, isSuspect, cancellationToken));

    /// <summary>
    /// Returns true if the registry of a held image may be probed. The cluster holds a tag under its registry's name, but a digest under
    /// any name that a client chooses.
    /// </summary>
    public bool MayProbe(ContentRequest question) => question.Digest is null || (question.Registry is { } name && known.Contains(name));

    private bool IsPublic(ContentRequest question) =>
        question.Registry is { } registry && options.PublicImages.Any(group => ImageName.IsIn(group, registry, question.Path.Repository));
}
