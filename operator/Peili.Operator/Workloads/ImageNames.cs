namespace Peili.Operator.Workloads;

/// <summary>Compares image references as pods, admission policies and containerd write them.</summary>
internal static class ImageNames
{
    /// <summary>Returns the repository of a reference, without the defaults that containerd adds.</summary>
    public static string RepositoryOf(string reference)
    {
        var repository = Split(reference).Repository;
        foreach (var prefix in (ReadOnlySpan<string>)["index.docker.io/", "docker.io/", "library/"])
        {
            repository = repository.StartsWith(prefix, StringComparison.Ordinal) ? repository[prefix.Length..] : repository;
        }

        return repository;
    }

    /// <summary>Returns the repository of a reference with its registry, as containerd names it.</summary>
    public static string FullRepositoryOf(string reference)
    {
        var repository = RepositoryOf(reference);
        return repository.Split('/') switch
        {
            [_] => $"docker.io/library/{repository}",
            [var first, ..] when first.AsSpan().ContainsAny('.', ':') || first == "localhost" => repository,
            _ => $"docker.io/{repository}",
        };
    }

    /// <summary>Returns a reference as containerd requests it. A digest replaces the tag.</summary>
    public static string FullNameOf(string reference)
    {
        var parts = Split(reference);
        return FullRepositoryOf(reference) + (parts.Digest is null ? $":{parts.Tag}" : $"@{parts.Digest}");
    }

    /// <summary>Whether admission has probably made a reference of a template's: by another registry or path, or by a digest.</summary>
    public static bool IsRewritten(string template, string admitted)
    {
        var before = Split(template);
        var after = Split(admitted);
        var isSameVersion = before.Digest is null ? after.Tag is null || after.Tag == before.Tag : after.Digest == before.Digest;
        return template != admitted && isSameVersion && Path.GetFileName(before.Repository) == Path.GetFileName(after.Repository);
    }

    private static (string Repository, string? Tag, string? Digest) Split(string reference)
    {
        var parts = reference.Split('@', 2);
        var digest = parts.ElementAtOrDefault(1);
        var colon = parts[0].LastIndexOf(':');
        if (colon > parts[0].LastIndexOf('/'))
        {
            return (parts[0][..colon], parts[0][(colon + 1)..], digest);
        }

        return (parts[0], digest is null ? "latest" : null, digest);
    }
}
