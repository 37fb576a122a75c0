using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Features.LoadedImages.Room;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili load</c>: stores images on the nodes, without a registry.</summary>
internal static class LoadCommand
{
    private static readonly Argument<string[]> s_sources = new("SOURCE")
    {
        Description = "Docker or OCI archive (plain, gzip or zstd), OCI layout, folder of those, - for standard input, "
            + "or the name of an image in the local Docker or Podman.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<string?> s_as = new("--as")
    {
        Description = "Name for the image. With a final slash, a prefix for the last part of each name in the archives, "
            + $"or for pushed names without a host (default for those: {LoadedImageNames.DefaultDomain}/).",
        HelpName = "NAME",
    };

    private static readonly Option<bool> s_allowNames = new("--allow-names")
    {
        Description = "Add the narrowest prefixes that the names need to the RegistryMirrors, and print them. "
            + "Whoever may load can then replace these images on every node.",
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
            "Store images on the nodes, so that every pod can run them without a registry. Checks all names first, sends only the "
            + "layers that no node has, and waits for the copies. "
            + "Exit status 1 if an image is refused; 3 if an archive or an upload fails.",
            """
            kubectl peili load app.tar
            kubectl peili load *.tar.zst --allow-names  # a bundle, under its own names
            kubectl peili load app:dev --as local.peili.invalid/app:dev  # from the local Docker or Podman
            kubectl peili load --listen  # for docker push, crane and skopeo
            """)
        {
            s_sources, s_as, s_allowNames, s_copies, s_timeout,
        };
        foreach (var option in ListenMode.Options)
        {
            command.Add(option);
        }

        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var sources = parsed.GetValue(s_sources) ?? [];
        var copies = parsed.GetValue(s_copies);
        if (copies is < 1 or > LoadedImageSpec.MaxCopies)
        {
            throw new UsageException($"--copies must be between 1 and {LoadedImageSpec.MaxCopies}, not {copies}");
        }

        if (Array.Find(sources, source => source is ['-', _, ..] && !Path.Exists(source)) is { } unknown)
        {
            throw new UsageException($"unknown command or option {unknown}; see --help");
        }

        var listening = ListenMode.Parse(parsed, parsed.GetValue(s_as));
        if ((listening is null) == (sources.Length == 0))
        {
            throw new UsageException("name either what to load, or --listen; see --help");
        }

        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        string[] space = ClusterOptions.NamespaceOf(parsed) is { } name ? ["--namespace", name] : [];
        var command = ShellText.Join(["kubectl", "peili", "load", .. sources, .. installation.KubectlArguments, .. space]);
        var options = new LoadOptions(listening is null ? command : null, ShellText.Join(["kubectl", .. installation.KubectlArguments]))
        {
            NewName = parsed.GetValue(s_as),
            Copies = copies,
            Timeout = parsed.GetValue(s_timeout) ?? s_defaultTimeout,
            AllowsNames = parsed.GetValue(s_allowNames),
        };

        // A cluster that can load nothing is to fail before a large archive is read.
        var prefix = new LoadLimits(options, await installation.ReadMirrorsAsync(cancellationToken)).SuggestedPrefix;
        var loaded = await LoadedImages.ListAsync(installation, cancellationToken);
        if (listening is not null)
        {
            await listening.RunAsync(installation, options, cancellationToken);
            return ExitStatus.Success;
        }

        return await LoadAsync(installation, sources, options, prefix, loaded, cancellationToken);
    }

    private static async Task<int> LoadAsync(
        Installation installation,
        string[] sources,
        LoadOptions options,
        string prefix,
        IReadOnlyList<LoadedImage> loaded,
        CancellationToken cancellationToken)
    {
        using var progress = Progress.Start();
        var report = new LoadReport(progress.WriteLine);
        try
        {
            using var bundle = new ImageBundle(report, progress);
            foreach (var source in sources)
            {
                await bundle.AddAsync(source, cancellationToken);
            }

            var selection = new ImageSelection(options, prefix, report) { Loaded = loaded };
            if (selection.Select(bundle.Images) is [_, ..] images)
            {
                await using var links = new AgentLinks(installation);
                using var room = new LoadRoom(installation, links, options, progress.WriteLine);
                var existing = await room.AdmitAsync(images, cancellationToken);

                using var uploader = new ImageUploader(installation, links, room, options, progress.WriteLine);
                using var upload = new BundleUpload(uploader, room, new LoadedBlobs(links, existing), report, progress);
                await upload.RunAsync(images, cancellationToken);
            }
        }
        finally
        {
            progress.Dispose();
            foreach (var problem in report.Problems)
            {
                await Console.Error.WriteLineAsync($"kubectl peili: {problem}", CancellationToken.None);
            }
        }

        if (report.Summary is { } summary)
        {
            Console.WriteLine(summary);
        }

        if (report.HasFailure)
        {
            return ExitStatus.CouldNotTell;
        }

        return report.IsSuccess ? ExitStatus.Success : ExitStatus.Wrong;
    }
}
