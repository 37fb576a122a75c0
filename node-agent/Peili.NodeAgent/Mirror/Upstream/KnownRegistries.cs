using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>
/// The registries that the agent may probe: those of images on this node, those with a folder in certs.d, and those that containerd asks for.
/// Other clients cannot make the agent connect to a host of their choice.
/// </summary>
/// <param name="routes">Reads hosts.toml.</param>
/// <param name="images">The images on this node; null for none.</param>
/// <param name="loaded">The loaded names; null for none.</param>
internal sealed class KnownRegistries(UpstreamRoutes routes, ImageStoreWatcher? images = null, NamesWithoutRegistry? loaded = null)
{
    private const int Most = 256;

    private readonly ConcurrentDictionary<string, bool> _containerds = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Adds the registry of a request that carried the registry secret, so that it is containerd's.</summary>
    public void Add(string registry)
    {
        if (_containerds.ContainsKey(registry))
        {
            return;
        }

        if (_containerds.Count >= Most)
        {
            // The next request for each registry adds it again.
            _containerds.Clear();
        }

        _containerds[registry] = true;
    }

    /// <summary>Returns true if the agent may probe a registry.</summary>
    public bool Contains(string registry) => !NamesWithoutRegistry.IsOwnDomain(registry)
        && (_containerds.ContainsKey(registry) || HasImagesOf(registry) || routes.HasOwn(registry));

    /// <summary>Returns true if this node has an image of a registry.</summary>
    public bool HasImagesOf(string registry) => images?.Current is { } current && HasImages(current, registry);

    /// <summary>Returns true if this node has an image that it may have to pull from a registry again. A loaded image needs none.</summary>
    public bool DependsOn(string registry) =>
        HasImagesOf(registry) && loaded?.ContainsAll(images!.Current!.Targets.Keys, registry) != true;

    /// <summary>
    /// Finds a registry by image names, and by the labels of blobs, which omit the port. An image has no name before its first pull ends.
    /// Loopback registries need the exact port, so that pods cannot probe the other ports of the node.
    /// </summary>
    private static bool HasImages(ImageStoreSnapshot images, string registry) =>
        images.HasFrom(registry) || (!HostsDirectory.IsLoopback(registry) && images.HasFrom(RegistryName.WithoutPort(registry)));
}
