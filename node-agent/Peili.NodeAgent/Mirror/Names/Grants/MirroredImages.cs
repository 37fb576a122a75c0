using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// The mirrored images of this node, by repository. An update reads only the names that have changed: a busy node has thousands, and
/// changes them several times a second. For one caller at a time.
/// </summary>
internal sealed class MirroredImages(RegistryPolicy policy, NamesWithoutRegistry loaded)
{
    private readonly Dictionary<string, Dictionary<string, ContentRequest>> _byRepository = new(StringComparer.Ordinal);
    private ImageStoreSnapshot _snapshot = ImageStoreSnapshot.Empty;

    /// <summary>Takes in a newer snapshot. Returns true if any image name has changed.</summary>
    public bool Update(ImageStoreSnapshot snapshot)
    {
        var changed = snapshot.FindChangedImages(_snapshot);
        _snapshot = snapshot;
        foreach (var name in changed)
        {
            if (ContentRequest.Parse(name) is not { Registry: not null } image)
            {
                continue;
            }

            var repository = image.QualifiedRepository;
            var images = _byRepository.GetValueOrDefault(repository) ?? new(StringComparer.Ordinal);
            images.Remove(name);
            if (snapshot.TryResolve(name, out var target) && policy.Allows(name, target))
            {
                images.Add(name, image);
            }

            if (images.Count > 0)
            {
                _byRepository[repository] = images;
            }
            else
            {
                _byRepository.Remove(repository);
            }
        }

        return changed.Count > 0;
    }

    /// <summary>Returns the images of a repository, as a grant lists them.</summary>
    public List<GrantedImage> Describe(string repository, DateTimeOffset now) =>
        [.. _byRepository[repository].Select(image => GrantedImages.Describe(image.Value.Path, _snapshot.Targets[image.Key], now))];

    /// <summary>Returns the repositories with an image that has a registry.</summary>
    public HashSet<string> ListRepositories() => _byRepository
        .Where(repository => repository.Value.Values.Any(image => !loaded.HasNoRegistry(image)))
        .Select(repository => repository.Key).ToHashSet(StringComparer.Ordinal);
}
