using System.Globalization;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// The registry as the first part of a repository's name, <c>docker.io/library/redis</c>, for clients that cannot send containerd's <c>?ns=</c>.
/// Names have no colons, so an underscore stands before a port: <c>registry.example_5000/team/app</c>.
/// </summary>
internal static class NamedRegistry
{
    /// <summary>Splits a repository's name. False if its first part is no registry.</summary>
    /// <param name="name">The name in the path of a request.</param>
    /// <param name="registry">The registry as image names have it.</param>
    /// <param name="repository">The repository there.</param>
    public static bool TrySplit(string name, out string registry, out string repository)
    {
        (registry, repository) = (string.Empty, name);
        if (name.IndexOf('/', StringComparison.Ordinal) is not (> 0 and var slash))
        {
            return false;
        }

        var host = name[..slash];
        if (host.LastIndexOf('_') is > 0 and var port && ushort.TryParse(host.AsSpan(port + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            host = $"{host[..port]}:{host[(port + 1)..]}";
        }

        if (!RegistryName.IsRecognized(host) || !RegistryName.IsValid(host))
        {
            return false;
        }

        registry = host;
        repository = ImageReference.CompleteRepository(host, name[(slash + 1)..]);
        return true;
    }
}
