using System.Security.Cryptography;
using System.Text;
using Peili.Delivery;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.Install;

/// <summary>The archives of the agent's and the operator's image, which a release has in the folder images beside the plugin.</summary>
internal sealed class ReleaseImages : IDisposable
{
    private const int TagHashLength = 12;

    private readonly List<ImageArchive> _archives = [];
    private readonly SortedDictionary<string, ReleaseImage> _images = new(StringComparer.Ordinal);

    private ReleaseImages(string folder, string version)
    {
        Folder = folder;
        Version = version;
    }

    /// <summary>The folder beside the plugin. krew and package managers put a link to the plugin on the PATH.</summary>
    public static string DefaultFolder
    {
        get
        {
            var program = new FileInfo(Environment.ProcessPath!);
            return Path.Combine(Path.GetDirectoryName((program.ResolveLinkTarget(returnFinalTarget: true) ?? program).FullName)!, "images");
        }
    }

    public string Folder { get; }

    public string Version { get; }

    /// <summary>Their names in a cluster. The tag follows the content, so that nodes run each new build of one version.</summary>
    public OwnImages Names
    {
        get
        {
            var digests = _images.ToDictionary(image => image.Key, image => image.Value.Content.Target.Digest.ToString());
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(_images.Keys.Select(key => digests[key]))));
            return new OwnImages($"{Version}-{Convert.ToHexStringLower(hash)[..TagHashLength]}", digests);
        }
    }

    /// <summary>Opens all tar files in and below a folder.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="version">The plugin's version. Its manifests fit no other.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="IOException">There are no images, or they are of another version.</exception>
    public static async Task<ReleaseImages> OpenAsync(string folder, string version, CancellationToken cancellationToken)
    {
        var release = new ReleaseImages(folder, version);
        try
        {
            var search = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
            string[] paths = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.tar", search) : [];
            foreach (var path in paths.Order(StringComparer.Ordinal))
            {
                release._archives.Add(await ImageArchive.OpenAsync(path, cancellationToken));
                release.Add(release._archives[^1], path);
            }

            return release._images.Count > 0
                ? release
                : throw new IOException(
                    $"{folder} has no images of Peili. Unpack the whole release archive and run the plugin from there, or use --images "
                    + "or --registry");
        }
        catch
        {
            release.Dispose();
            throw;
        }
    }

    public bool Has(string architecture) => OwnImages.Programs.All(program => _images.ContainsKey(OwnImages.KeyOf(program, architecture)));

    public ReleaseImage Get(string program, string architecture) => _images[OwnImages.KeyOf(program, architecture)];

    public void Dispose() => _archives.ForEach(archive => archive.Dispose());

    private void Add(ImageArchive archive, string path)
    {
        foreach (var image in archive.Images)
        {
            if (image.Name is not { BaseName: var program, Tag: { } tag, Digest: null } || !OwnImages.Programs.Contains(program))
            {
                continue;
            }

            if (tag != Version && !tag.StartsWith($"{Version}-", StringComparison.Ordinal))
            {
                throw new IOException($"{path} has {image.Name}, and this plugin installs {Version}. Use the plugin of the same release");
            }

            foreach (var (platform, content) in image.Platforms)
            {
                // containerd runs the base variant on every node.
                if (platform == Platform.Linux(platform.Architecture))
                {
                    _images[OwnImages.KeyOf(program, platform.Architecture)] = new ReleaseImage(archive, content);
                }
            }
        }
    }
}
