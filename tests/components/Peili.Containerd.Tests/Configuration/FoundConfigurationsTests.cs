using System.Runtime.CompilerServices;
using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.Containerd.Tests.Configuration;

/// <summary>config.toml files of real nodes (<c>Found</c>; names are changed), read by us and by <c>containerd config dump</c>.</summary>
[Tier(Tier.E2E)]
public sealed class FoundConfigurationsTests
{
    public static TheoryData<string, string> Files
    {
        get
        {
            var data = new TheoryData<string, string>();
            foreach (var file in Directory.EnumerateFiles(Folder(), "*.toml").Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal))
            {
                data.Add(file, "1.6");
                data.Add(file, "1.7");
                data.Add(file, "2.1");
            }

            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Files))]
    public async Task A_file_means_the_same_to_us_as_to_containerd(string file, string release)
    {
        var path = Path.Combine(Folder(), file);
        ReleaseNumber.TryParse(await ContainerdProcess.ReadVersionAsync(release), out var number).ShouldBeTrue();

        if (await ContainerdProcess.DumpConfigurationAsync(path, release) is not { } dumped)
        {
            IsRefused(path, number).ShouldBeTrue();
            return;
        }

        var read = ConfigurationReader.Read(HostRoot.Own, path, number);
        read.Refusal.ShouldBeNull();
        var plugins = TomlDocument.Parse(dumped).Find("plugins")!;
        var (images, storage) = number.Major < 2
            ? (plugins.Find("io.containerd.grpc.v1.cri"), plugins.Find("io.containerd.grpc.v1.cri", "containerd"))
            : (plugins.Find("io.containerd.cri.v1.images"), plugins.Find("io.containerd.cri.v1.images"));
        if (images is null)
        {
            // Disabled.
            return;
        }

        var configPath = images.Find("registry", "config_path")!.AsString();
        (configPath.Length == 0 && read.Images.ConfigPath.Source is null ? string.Empty : read.Images.ConfigPath.Value).ShouldBe(configPath);
        read.Images.Mirrors.Count.ShouldBe((images.Find("registry", "mirrors") as TomlTable)?.Count ?? 0);
        read.Images.DiscardUnpackedLayers.Value.ShouldBe(storage!.Find("discard_unpacked_layers")!.As<bool>());
    }

    private static bool IsRefused(string path, ReleaseNumber release)
    {
        try
        {
            return ConfigurationReader.Read(HostRoot.Own, path, release).Refusal is not null;
        }
        catch (ConfigurationException)
        {
            return true;
        }
    }

    private static string Folder([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "Found");
}
