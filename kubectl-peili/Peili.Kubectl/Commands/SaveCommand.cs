using System.CommandLine;
using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili save</c>: writes loaded images into an archive.</summary>
internal static class SaveCommand
{
    private static readonly Argument<string[]> s_images = new("IMAGE")
    {
        Description = "Names of loaded images (default: all).",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<string> s_file =
        new("--file", "-f") { Description = "Output file.", HelpName = "FILE", Required = true };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "save",
            "Write loaded images into an OCI archive. "
            + "Names and digests stay the same. Exit status 1 if an image is missing. "
            + "If the former file has an image that no node has any more, it is kept under a name with its date.",
            "kubectl peili save --file backup.tar")
        {
            s_images, s_file,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static bool HasCopy(LoadedImage image) => image.Status?.Nodes.Count > 0;

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        using var progress = Progress.Start();
        var all = await LoadedImages.ListAsync(installation, cancellationToken);
        var wanted = parsed.GetValue(s_images) is [_, ..] names
            ? names.Select(name => LoadedImages.Find(all, name)).Distinct().ToList()
            : [.. all.Where(image => image.Spec.Content is not null)];
        if (wanted.Count == 0)
        {
            throw new LoadException("no image is loaded");
        }

        // One lost image must not prevent the backup of the others.
        var images = wanted.FindAll(HasCopy);
        var lost = string.Join(", ", wanted.Except(images).Select(image => image.Spec.Image));
        if (images.Count == 0)
        {
            throw new LoadException($"no node has a copy of {lost}");
        }

        var path = parsed.GetRequiredValue(s_file);
        await using var archive = new ArchiveWriter(path);
        await using var links = new AgentLinks(installation);
        var downloader = new ImageDownloader(links, archive, progress);
        foreach (var image in images)
        {
            await downloader.DownloadAsync(image, cancellationToken);
        }

        await archive.CloseAsync(cancellationToken);

        // The former file may also have a lost image that was not asked for.
        LoadedImage[] allLost = [.. all.Where(image => image.Spec.Content is not null && !HasCopy(image))];
        if (await FormerBackup.SetAsideAsync(path, allLost, cancellationToken) is { } dated)
        {
            progress.WriteLine($"{dated}: the former {path}, kept because it may have the last copy of an image");
        }

        var size = archive.Publish();
        progress.WriteLine($"{path}: {ByteCount.Format(size)} with {string.Join(", ", images.Select(image => image.Spec.Image))}");
        return images.Count == wanted.Count
            ? ExitStatus.Success
            : throw new LoadException($"the archive lacks {lost}, because no node has a copy");
    }
}
