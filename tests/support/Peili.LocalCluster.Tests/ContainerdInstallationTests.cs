using Peili.LocalCluster.Containerd;

namespace Peili.LocalCluster.Tests;

/// <summary>What PEILI_CONTAINERD may name.</summary>
public sealed class ContainerdInstallationTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-containerd-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("1.6.20~ds1", ContainerdRelease.V1_6)]
    [InlineData("1.7.32", ContainerdRelease.V1_7)]
    [InlineData("v2.2.10", ContainerdRelease.V2_1)]
    [InlineData("2.4.2+unknown", ContainerdRelease.V2_1)]
    [InlineData("1.5.9", null)]
    [InlineData("of no version", null)]
    public void A_version_stands_in_for_the_release_of_its_line(string version, ContainerdRelease? line) => ContainerdInstallation.LineOf(version).ShouldBe(line);

    [Fact]
    public void A_folder_says_its_version_or_what_is_wrong_with_it()
    {
        ContainerdInstallation.ReadNamed("").ShouldBe((null, null));
        ContainerdInstallation.ReadNamed(_folder.FullName).WhyNot.ShouldBe($"PEILI_CONTAINERD is {_folder.FullName}, which lacks containerd");
        Write("containerd", "2.3.7");
        ContainerdInstallation.ReadNamed(_folder.FullName).WhyNot.ShouldBe($"PEILI_CONTAINERD is {_folder.FullName}, which lacks ctr");
        Write("ctr", "");
        ContainerdInstallation.ReadNamed(_folder.FullName).Installation!.Version.ShouldBe("2.3.7");
        Write("containerd", "1.5.9");
        ContainerdInstallation.ReadNamed(_folder.FullName).WhyNot.ShouldNotBeNull().ShouldContain("whose containerd is 1.5.9");
    }

    /// <summary>A program that says nothing but its version.</summary>
    private void Write(string name, string version)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, $"#!/bin/sh\necho containerd github.com/containerd/containerd/v2 {version} 0123\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.UserWrite);
    }
}
