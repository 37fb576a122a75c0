namespace Peili.Containerd.Hosts;

/// <summary>
/// Recognizes a hosts.toml that 0.1.0 has created. It has settings outside of our section and no <see cref="MadeMark"/>, just like an
/// owner's file whose backup is lost. In doubt, it is the owner's.
/// </summary>
internal static class FirstReleaseFile
{
    /// <summary>Every server from <c>--registries-yaml</c> has this line.</summary>
    private const string ConvertedServer = "capabilities = [\"pull\", \"resolve\", \"push\"]";

    /// <param name="existing">A file whose backup has no original.</param>
    /// <param name="rest">Its text outside of our section.</param>
    public static bool Matches(ExistingHosts existing, string rest)
    {
        var lines = MadeMark.Essence(rest).Split('\n');
        if (lines.Contains(ConvertedServer))
        {
            return !existing.Backup.HadFolder && !lines.Any(line => line.StartsWith('['));
        }

        var registry = HostsFile.RegistryOf(existing.Folder);
        var server = registry == "docker.io" ? RegistryHost.DefaultUrl(registry) : $"https://{registry}";
        return lines.All(line => line == $"server = \"{server}\"" || NamesDockerCertificates(line));
    }

    /// <summary>containerd finds these files in the folder also without a hosts.toml.</summary>
    private static bool NamesDockerCertificates(string line)
    {
        var names = line.Split('"').Where((_, index) => index % 2 == 1);
        if (line.Contains('/', StringComparison.Ordinal))
        {
            return false;
        }

        if (line.StartsWith("ca = [\"", StringComparison.Ordinal))
        {
            return names.All(name => Path.GetExtension(name) == ".crt");
        }

        return line.StartsWith("client = [[\"", StringComparison.Ordinal) && names.Chunk(2).All(IsKeyPair);
    }

    private static bool IsKeyPair(string[] names) =>
        names is [var certificate, var key]
        && Path.GetExtension(certificate) == ".cert" && key == Path.ChangeExtension(certificate, ".key");
}
