using System.CommandLine;
using Peili.Crds;
using Peili.Kubectl.Loading;
using Peili.NodeAgent.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili load</c>: stores images on the nodes, without a registry.</summary>
internal static class LoadCommand
{
    private static readonly Argument<string> s_source = new("SOURCE")
    {
        Description = "Docker or OCI archive (plain, gzip or zstd), directory with an OCI layout, - for standard input, "
            + "or the name of an image in the local Docker.",
    };

    private static readonly Option<string?> s_as = new("--as")
    {
        Description = "Name for the image. With a final slash, a prefix for the last part of each name in the archive.",
        HelpName = "NAME",
    };

    private static readonly Option<int?> s_copies = new("--copies")
    {
        Description = $"Number of nodes that keep a copy (default: {LoadedImageSpec.DefaultCopies}, or as many as before).",
        HelpName = "N",
    };

    private static readonly Option<TimeSpan?> s_timeout =
        SetupOptions.CreateTimeout("Maximum wait for the copies after the upload (default: 15m).");

    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromMinutes(15);

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "load",
            "Store images on the nodes, so that every pod can run them without a registry. Sends only the layers that no node has, "
            + "and waits for the copies. Exit status 1 if the cluster refuses an image; 3 if the archive or the upload fails.",
            """
            kubectl peili load app.tar
            kubectl peili load app:dev --as local.peili.invalid/app:dev  # from the local Docker
            podman save app:dev | kubectl peili load - --as local.peili.invalid/
            """)
        {
            s_source, s_as, s_copies, s_timeout,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var source = parsed.GetRequiredValue(s_source);
        var copies = parsed.GetValue(s_copies);
        if (copies is < 1 or > LoadedImageSpec.MaxCopies)
        {
            throw new UsageException($"--copies must be between 1 and {LoadedImageSpec.MaxCopies}, not {copies}");
        }

        var timeout = parsed.GetValue(s_timeout) ?? s_defaultTimeout;
        using var installation = ClusterOptions.Connect(parsed);
        using var progress = Progress.Start();
        var mirrors = await installation.ReadMirrorsAsync(cancellationToken);

        // An older installation is to fail before a large archive is read.
        await LoadedImages.ListAsync(installation, cancellationToken);
        progress.Say($"reading {(source == "-" ? "standard input" : source)}");
        using var archive = await ImageSource.OpenAsync(source, cancellationToken);

        string[] space = ClusterOptions.NamespaceOf(parsed) is { } name ? ["--namespace", name] : [];
        var selection = new ImageSelection(
            CommandText(["kubectl", "peili", "load", source, .. installation.KubectlArguments, .. space]),
            CommandText(["kubectl", .. installation.KubectlArguments]),
            mirrors);
        var uploader = new ImageUploader(installation, archive, progress);
        var uploaded = new List<LoadedImage>();
        foreach (var image in selection.Select(archive.Images, parsed.GetValue(s_as)))
        {
            uploaded.Add(await uploader.UploadAsync(image, copies, cancellationToken));
        }

        foreach (var image in uploaded)
        {
            if (await NameAdmission.CheckAsync(installation, LoadedImageNames.Parse(image.Spec.Image), cancellationToken) is { } warning)
            {
                progress.WriteLine($"warning: {warning}");
            }

            progress.Say($"waiting for the copies of {image.Spec.Image}");
            var status = (await LoadedImages.WaitAsync(installation, image, LoadedImageStatus.Ready, timeout, cancellationToken)).Status!;
            progress.WriteLine(
                $"{image.Spec.Image}: loaded on {string.Join(", ", status.Nodes)}: {status.Find(LoadedImageStatus.Ready)!.Message}");
            if (status.Find(LoadedImageStatus.Degraded) is { Status: "True" } degraded)
            {
                progress.WriteLine($"warning: {degraded.Message}");
            }
        }

        return ExitStatus.Success;
    }

    private static string CommandText(string[] words) => string.Join(' ', words.Select(word =>
        word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_./:@=".Contains(letter)) ? word : $"'{word.Replace("'", @"'\''")}'"));
}
