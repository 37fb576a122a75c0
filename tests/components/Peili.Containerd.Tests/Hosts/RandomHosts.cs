using System.Text;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>Makes folders of registries by chance, with every form of hosts.toml that some containerd release reads, ignores or stumbles over.</summary>
/// <param name="random">The chance.</param>
internal sealed class RandomHosts(Random random)
{
    private static readonly string[] s_registries = ["docker.io", "quay.test", "reg.test:5000"];

    private static readonly string[] s_servers =
    [
        "server = \"https://srv.test\"", "server = \"http://srv.test:5000\"", "server = \"\"", "server = \"srv.test\"", "server = 'https://srv.test/v2/project/'", "server = \"https://registry-1.docker.io\"",
        "server = \"https://docker.io\"", "Server = \"https://capital.test\"", "SERVER = \"https://capitals.test\"", "server = 5", "server = \"https://a b\"", "\"server\" = \"https://quoted.test\"",
        "server = \"https://srv.test/a/../b//c?x=y\"",
    ];

    private static readonly string[] s_settings =
    [
        "capabilities = [\"pull\"]", "capabilities = [\"pull\", \"resolve\"]", "capabilities = [\"Pull\", \"RESOLVE\", \"push\"]", "capabilities = []", "capabilities = [\"pull\", \"referrers\"]", "capabilities = \"pull\"",
        "capabilities = [\"fetch\"]", "capabilities = [\n  \"pull\",\n  \"resolve\",\n]", "skip_verify = true", "skip_verify = false", "skip_verify = \"true\"", "override_path = true", "override_path = \"true\"",
        "dial_timeout = \"1s\"", "dial_timeout = \"soon\"", "dial_timeout = 5", "plain_http = true", "ca = \"ca.crt\"", "ca = [\"ca.crt\"]", "ca = \"missing.crt\"", "ca = 1", "client = \"missing.pem\"",
        "client = [[\"a.cert\"]]", "header = { x-a = \"b\" }", "header.x-b = [\"c\", \"d\"]", "header = \"x\"", "header = { x-a = \"b\", }", "note = \"\\x41\"", "# a comment with [host.\"https://no.test\"]", "note = '''\n[host.\"https://no.test\"]\n'''", "insecure = true",
    ];

    private static readonly string[] s_hosts =
    [
        "https://one.test", "http://two.test", "http://three.test:5000", "https://four.test/v2/cache", "https://five.test/cache/", "six.test", "https://registry-1.docker.io", "https://quay.test", "http://127.0.0.1:29950",
    ];

    private static readonly string[] s_oddHosts = ["http://[fd00::10]:5000", "https://", "", "httpx://odd.test", "https://a b.test", "https://user:word@auth.test", "ftp://file.test"];

    private static readonly string[] s_others =
    [
        "[host]", "[header]\nx-s = \"t\"", "[other]\nx = 1", "[[list]]\na = 1", "host = 5", "[[host]]\na = 1", "[host.x]", "[Host.\"https://capital.test\"]", "[host]\n\"https://inline.test\" = { capabilities = [\"pull\", \"resolve\"] }",
        "[host]\nnumber = 1", "[", "server = ", "[host.\"https://again.test\"]\n[host.\"https://again.test\"]", "\ufeff", "[\"ho\\u0073t\".\"https://escaped.test\"]",
        "[host.\"https://again.test\"]\n[host. \"https://again.test\"]\nskip_verify = true", "[host.\"https://first.test\".header]\nx-a = \"b\"\n[host.\"https://second.test\"]\n[host.\"https://first.test\"]",
    ];

    /// <summary>Makes the folders that can count for a registry, and says which it is.</summary>
    public string Make(CertsDirectory certs)
    {
        var registry = Pick(s_registries);
        string[] folders = registry.Contains(':', StringComparison.Ordinal) ? ["reg.test_5000_", registry, "_default"] : [registry, "_default"];
        foreach (var folder in folders.Where(_ => random.Next(3) > 0))
        {
            Directory.CreateDirectory(certs.File(folder));
            MakeFiles(certs, folder);
        }

        return registry;
    }

    /// <summary>The text of a hosts.toml: mostly valid, now and then with something odd.</summary>
    public string Toml()
    {
        var parts = new List<string>();
        if (random.Next(3) > 0)
        {
            parts.Add(Pick(s_servers, odd: 6));
        }

        parts.AddRange(Settings(random.Next(4) == 0 ? random.Next(3) : 0));
        for (var count = random.Next(4); count > 0; count--)
        {
            parts.Add(Host(random.Next(12) == 0 ? Pick(s_oddHosts) : Pick(s_hosts)));
        }

        if (random.Next(6) == 0)
        {
            parts.Insert(random.Next(parts.Count + 1), Pick(s_others));
        }

        var text = string.Join('\n', parts) + (random.Next(2) == 0 ? "\n" : string.Empty);
        text = random.Next(6) == 0 ? text.Replace("\n", "\r\n", StringComparison.Ordinal) : text;
        return random.Next(25) == 0 ? $"\ufeff{text}" : text;
    }

    private void MakeFiles(CertsDirectory certs, string folder)
    {
        if (random.Next(8) > 0)
        {
            // Now and then a comment in another encoding.
            byte[] comment = random.Next(25) == 0 ? [(byte)'#', 0xd6, (byte)'\n'] : [];
            certs.Write($"{folder}/hosts.toml", [.. comment, .. random.Next(12) == 0 ? [] : Encoding.UTF8.GetBytes(Toml())]);
        }
        else if (random.Next(3) == 0)
        {
            File.CreateSymbolicLink(certs.File($"{folder}/hosts.toml"), "../nowhere/hosts.toml");
        }

        if (random.Next(3) > 0)
        {
            certs.Write($"{folder}/ca.crt", TestCertificate.Pem);
        }

        if (random.Next(8) == 0)
        {
            certs.Write($"{folder}/client.cert", TestCertificate.Pem + TestCertificate.KeyPem);
        }

        if (random.Next(20) == 0)
        {
            certs.Write($"{folder}/other.crt", "none");
        }
    }

    private string Host(string url)
    {
        var settings = Settings(random.Next(4));

        var quoted = random.Next(4) == 0 ? $"'{url}'" : $"\"{url}\"";
        return random.Next(16) switch
        {
            0 => string.Join('\n', settings.Append("skip_verify = false").Where(line => char.IsAsciiLetter(line[0]) && !line.Contains('\n', StringComparison.Ordinal)).Select(line => $"host.{quoted}.{line}")),
            1 => $"[host.{quoted}.header]\nx-h = \"i\"",
            2 => $"  [ host . {quoted} ] # indented\n{string.Join('\n', settings)}\n  [host.{quoted}.header]\n  x-h = \"i\"",
            _ => $"[host.{quoted}]\n{string.Join('\n', settings)}",
        };
    }

    private IReadOnlyList<string> Settings(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => Pick(s_settings)).DistinctBy(line => line.Split('=', '.')[0].Trim())];

    private string Pick(string[] items) => items[random.Next(items.Length)];

    /// <summary>One of the first items mostly.</summary>
    private string Pick(string[] items, int odd) => random.Next(odd) == 0 ? Pick(items) : items[random.Next(items.Length / 2)];
}
