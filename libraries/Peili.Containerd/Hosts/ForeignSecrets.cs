namespace Peili.Containerd.Hosts;

/// <summary>Recognizes the hosts files of another agent, by the secret in Peili's part of them.</summary>
internal static class ForeignSecrets
{
    /// <summary>Returns the files that name another agent. One that has withdrawn its port does not count.</summary>
    /// <param name="tree">The certs.d.</param>
    /// <param name="secret">This agent's secret; null if it has none.</param>
    public static IReadOnlyList<string> FindFiles(HostsTree tree, string? secret) =>
        [.. tree.Root.FoldersIn(tree.HostPath).Where(folder => Read(tree, folder) is { } text && AreIn(text, secret)).Select(tree.FileOf)];

    private static string? Read(HostsTree tree, string folder)
    {
        try
        {
            return tree.FindMarked(folder)?.Text;
        }
        catch (UnauthorizedAccessException)
        {
            // The plan reports the files that cannot be read.
            return null;
        }
    }

    private static bool AreIn(string text, string? secret) => HostsFile.Sections(text).Any(section =>
        section.Contains(RegistrySecretFile.HeaderName, StringComparison.Ordinal)
        && (secret is null || !section.Contains($"\"{secret}\"", StringComparison.Ordinal))
        && !HostsWithdrawal.IsClosed(section));
}
