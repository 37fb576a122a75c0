using System.CommandLine;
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
            + "Names and digests stay the same. Exit status 1 if an image is missing.",
            "kubectl peili save --file backup.tar")
        {
            s_images, s_file,
        };
        command.SetAction(RunAsync);
        return command;
    }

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
        var images = wanted.FindAll(image => image.Status?.Nodes.Count > 0);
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

        var size = await archive.CompleteAsync(cancellationToken);
        progress.WriteLine($"{path}: {ByteCount.Format(size)} with {string.Join(", ", images.Select(image => image.Spec.Image))}");
        return images.Count == wanted.Count
            ? ExitStatus.Success
            : throw new LoadException($"the archive lacks {lost}, because no node has a copy");
    }
}
