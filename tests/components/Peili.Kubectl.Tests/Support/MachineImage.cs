using Peili.LocalCluster.Processes;

namespace Peili.Kubectl.Tests.Support;

/// <summary>A directory that the script of <c>kubectl peili bootstrap</c> takes for a node's root, by PEILI_ROOT.</summary>
internal sealed class MachineImage : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("peili-image-");

    public string PathOf(string path) => _root.FullName + path;

    public string Read(string path) => File.ReadAllText(PathOf(path));

    public void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(path))!);
        File.WriteAllText(PathOf(path), text);
    }

    /// <summary>Installs a fake k0s that prints a version.</summary>
    public void InstallFakeK0s(string version)
    {
        Write("/bin/k0s", $"#!/bin/sh\necho {version}\n");
        File.SetUnixFileMode(PathOf("/bin/k0s"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>Every file with its text.</summary>
    public string[] ReadAll() =>
    [
        .. _root.EnumerateFiles("*", SearchOption.AllDirectories).Select(file => $"{file.FullName}\n{File.ReadAllText(file.FullName)}")
            .Order(StringComparer.Ordinal),
    ];

    public Task<CommandResult> RunAsync(string script) => Command.RunAsync(
        "env",
        [$"PEILI_ROOT={_root.FullName}", $"PATH={PathOf("/bin")}:/usr/bin:/bin", "sh", "-c", script],
        "",
        TestContext.Current.CancellationToken);

    public void Dispose() => _root.Delete(recursive: true);
}
