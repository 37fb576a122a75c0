namespace Peili.Flavors.Tests;

/// <summary>The agent's systemd unit, which makes the file system read-only, against the paths of the flavors.</summary>
public sealed class SystemdUnitTests
{
    private const string Key = "ReadWritePaths=";

    private static readonly string[] s_writable =
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "peili-agent.service"))
            .Where(line => line.StartsWith(Key, StringComparison.Ordinal))
            .SelectMany(line => line[Key.Length..].Split(' ')),
    ];

    [Fact]
    public void Agent_can_write_the_hosts_directory_of_every_flavor() => FlavorCatalog.BuiltIn.Flavors
        .Where(flavor => !flavor.HostsAreReadOnly)
        .Select(flavor => flavor.Paths.Hosts)
        .OfType<string>()
        .Where(hosts => !s_writable.Any(path => hosts.StartsWith($"{path.TrimStart('-')}/", StringComparison.Ordinal)))
        .ShouldBeEmpty();

    [Fact]
    public void Unit_starts_on_a_host_that_lacks_a_path() => s_writable.ShouldAllBe(path => path.StartsWith('-'));
}
