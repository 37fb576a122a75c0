namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>Returns the URLs of the hosts that have confirmed a manifest of a repository to any node.</summary>
internal delegate Task<IReadOnlySet<string>> RepositoryHosts(string repository, CancellationToken cancellationToken);
