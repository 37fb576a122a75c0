using System.CommandLine;
using System.Text.Json;
using Peili.Crds;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili images</c>: a line for each loaded image.</summary>
internal static class ImagesCommand
{
    public static Command Create()
    {
        var command = new HelpfulCommand(
            "images",
            "List the loaded images and the nodes that keep them. Exit status 1 if an image lacks copies, or a node cannot pull it.",
            "kubectl peili images -o wide  # with whole digests");
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Answers.ShowAsync(parsed, (_, token) => AskAsync(parsed, token), cancellation));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed);
        var images = await LoadedImages.ListAsync(installation, cancellationToken);
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes([.. images.Select(WithoutToken)], ImagesJson.Default.IReadOnlyListLoadedImage),
            report => ImagesTable.Write(report, images),
            images.Any(ImagesTable.HasProblem) ? ExitStatus.Wrong : ExitStatus.Success);
    }

    /// <summary>The output ends up in the logs of pipelines.</summary>
    private static LoadedImage WithoutToken(LoadedImage image) =>
        image.Status is { } status ? image with { Status = status with { DownloadToken = "" } } : image;
}
