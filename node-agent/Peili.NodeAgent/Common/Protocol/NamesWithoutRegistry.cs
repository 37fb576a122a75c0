namespace Peili.NodeAgent.Common.Protocol;

/// <summary>The image names that the agent resolves without a registry. Empty until a feature fills it. Thread-safe.</summary>
internal sealed class NamesWithoutRegistry
{
    private volatile Table _table = new([]);

    /// <summary>The registries that the names begin with.</summary>
    public IReadOnlySet<string> Registries => _table.Registries;

    /// <summary>Returns true for the domains that Peili reserves for such names, and for its own records in containerd.</summary>
    public static bool IsOwnDomain(string? registry) => registry is "local.peili.invalid" or "peili.invalid";

    /// <summary>Replaces all names.</summary>
    public void Set(IReadOnlyList<NameWithoutRegistry> names) => _table = new Table(names);

    /// <summary>Returns the digest of a tag in the table; null for every other request.</summary>
    public Digest? Resolve(ContentRequest request) => request.Digest is null ? Find(request)?.Digest : null;

    /// <summary>Returns true for a tag in the table, and for a manifest of its image in the same repository.</summary>
    public bool Contains(ContentRequest request) => Find(request) is not null;

    /// <summary>Returns true if the table has a name in the request's repository. A request for a blob names no image.</summary>
    public bool HasRepository(ContentRequest request) =>
        _table.ByRepository is { Count: > 0 } names && names.Contains(request.QualifiedRepository);

    /// <summary>Returns true if the table has names of a registry, and none of the given names needs that registry.</summary>
    /// <remarks>Any digest in a listed repository counts, because containerd keeps the earlier digests of a tag.</remarks>
    public bool ContainsAll(IEnumerable<string> names, string registry) =>
        _table.Registries.Contains(registry)
        && names.Select(ContentRequest.Parse).Where(name => name?.Registry == registry)
            .All(name => name!.Digest is null ? Contains(name) : HasRepository(name));

    /// <summary>Returns true if no registry may be asked or probed for this.</summary>
    public bool HasNoRegistry(ContentRequest request) =>
        request.Registry is { } registry && (IsOwnDomain(registry) || IsListedInvalidDomain(registry) || Contains(request));

    /// <summary>No registry can exist below <c>.invalid</c> (RFC 6761).</summary>
    private bool IsListedInvalidDomain(string registry) =>
        registry.EndsWith(".invalid", StringComparison.Ordinal) && _table.Registries.Contains(registry);

    private NameWithoutRegistry? Find(ContentRequest request)
    {
        var names = _table.ByRepository;
        if (names.Count == 0)
        {
            return null;
        }

        return names[request.QualifiedRepository].FirstOrDefault(name => request.Digest is { } digest
            ? name.Manifests.Contains(digest)
            : name.Reference.Tag == request.Path.Reference.Tag);
    }

    private sealed class Table(IReadOnlyList<NameWithoutRegistry> names)
    {
        public ILookup<string, NameWithoutRegistry> ByRepository { get; } =
            names.Where(name => name.Resolves).ToLookup(name => name.Reference.QualifiedRepository, StringComparer.Ordinal);

        public HashSet<string> Registries { get; } = names.Select(name => name.Reference.Registry).ToHashSet(StringComparer.Ordinal);
    }
}
