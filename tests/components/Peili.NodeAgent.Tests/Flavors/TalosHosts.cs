using System.Text.RegularExpressions;
using Peili.LocalCluster.Security;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>The hosts directory of a Talos node, which gets the recorded files when the machine configuration changes.</summary>
/// <param name="directory">The directory, for this process.</param>
/// <param name="hostPath">The directory as the files name it.</param>
internal sealed partial class TalosHosts(string directory, string hostPath)
{
    public const string Usual = "/etc/cri/conf.d/hosts";

    private static readonly Lazy<string> s_pem = new(() =>
    {
        using var authority = new CertificateAuthority();
        return authority.Pem + authority.KeyPem;
    });

    /// <summary>Returns a recorded file, by its state and folder, such as <c>owner/docker.io</c>.</summary>
    public static string Recorded(string name) => File.ReadAllText(GoldenHost.SourceOf("talos-1.13", $"patched/{name}/hosts.toml"));

    /// <summary>Lists the recorded files of a state, by the names that <see cref="Recorded"/> takes.</summary>
    public static string[] FilesOf(string state) =>
    [
        .. Directory.GetDirectories(GoldenHost.SourceOf("talos-1.13", $"patched/{state}"))
            .Select(path => $"{state}/{Path.GetFileName(path)}"),
    ];

    public string PathOf(string folder) => Path.Combine(directory, folder, "hosts.toml");

    public string Read(string folder) => File.ReadAllText(PathOf(folder));

    /// <summary>Returns every file with its mode and text.</summary>
    public List<string> ReadAll() =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(file => $"{file} {File.GetUnixFileMode(file)}\n{File.ReadAllText(file)}"),
    ];

    /// <summary>Replaces the whole directory with recorded files, as Talos does.</summary>
    public void Patch(params string[] names) => Patch(names.ToDictionary(name => name.Split('/')[1], Recorded));

    public void Patch(Dictionary<string, string> files)
    {
        Directory.CreateDirectory(directory);
        Array.ForEach(Directory.GetDirectories(directory), folder => Directory.Delete(folder, recursive: true));
        foreach (var (folder, text) in files)
        {
            Write(PathOf(folder), text.Replace(Usual, hostPath, StringComparison.Ordinal));
            foreach (Match certificate in Certificate().Matches(text))
            {
                Write(Path.Combine(directory, certificate.Groups["file"].Value), s_pem.Value);
            }
        }
    }

    private static void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [GeneratedRegex($"'{Usual}/(?<file>[^']+)'", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Certificate();
}
