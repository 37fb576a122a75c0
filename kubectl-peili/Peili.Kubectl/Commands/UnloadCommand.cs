using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using Peili.Shared;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili unload</c>: removes loaded images.</summary>
internal static class UnloadCommand
{
    private const int MaxDays = 36500;

    private static readonly Argument<string[]> s_images = new("IMAGE")
    {
        Description = "Names of loaded images.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<string?> s_prefix = new("--prefix")
    {
        Description = "Instead of names, select the images below this registry or repository that no workload uses. Needs --older-than.",
        HelpName = "PREFIX",
    };

    private static readonly Option<TimeSpan?> s_olderThan = new("--older-than")
    {
        Description = "Select only images that were last loaded at least this long ago, such as 12h or 14d. Needs --prefix.",
        HelpName = "DURATION",
        CustomParser = ParseAge,
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "unload",
            "Remove loaded images, and warn of workloads that use them. It asks nothing: to see these workloads first, add --dry-run. "
            + "Containers keep running. Exit status 1 if a name is not loaded; "
            + "3 if --prefix cannot read all workloads, and then nothing is removed.",
            """
            kubectl peili unload local.peili.invalid/app:dev
            kubectl peili unload --prefix local.peili.invalid/app --older-than 14d --dry-run
            """)
        {
            s_images, s_prefix, s_olderThan, SetupOptions.DryRun,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static TimeSpan? ParseAge(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (text is [.. var number, 'd'] && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var days))
        {
            text = $"{24L * days}h";
        }

        if (!GoDuration.TryParse(text, out var age) || age.TotalDays > MaxDays)
        {
            result.AddError($"--older-than must be a duration, such as 90m, 12h or 14d, not \"{result.Tokens[0].Value}\"");
        }

        return age;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var names = parsed.GetValue(s_images) ?? [];
        var prefix = parsed.GetValue(s_prefix);
        var age = parsed.GetValue(s_olderThan);
        var isByName = names.Length > 0 && prefix is null && age is null;
        var isByAge = names.Length == 0 && prefix is not null && age is not null;
        if (!isByName && !isByAge)
        {
            throw new UsageException("give either the names of images, or both --prefix and --older-than");
        }

        var repository = prefix is null ? null : ParsePrefix(prefix);
        var isDryRun = parsed.GetValue(SetupOptions.DryRun);
        using var installation = ClusterOptions.Connect(parsed);
        var all = await LoadedImages.ListAsync(installation, cancellationToken);
        if (repository is null)
        {
            var images = names.Select(name => LoadedImages.Find(all, name)).Distinct().ToList();
            await UnloadAsync(installation, images, isDryRun, cancellationToken);
        }
        else
        {
            var old = new OldImages(installation.Client, repository, DateTimeOffset.UtcNow - age!.Value);
            await old.UnloadAsync(all, isDryRun, cancellationToken);
        }

        return ExitStatus.Success;
    }

    private static string ParsePrefix(string text) => RepositoryPrefix.Normalize(text) ?? throw new UsageException(
        $"--prefix must be a registry or a repository without a tag, such as {LoadedImageNames.DefaultDomain}/app, not \"{text}\"");

    private static async Task UnloadAsync(
        Installation installation, List<LoadedImage> images, bool isDryRun, CancellationToken cancellationToken)
    {
        var workloads = await WorkloadReader.ReadAsync(installation.Client, new ListOptions(), cancellationToken);
        if (workloads.Unread.Count > 0)
        {
            await Console.Error.WriteLineAsync(
                "Warning: you may not list all workloads, so some that use these images may be missing here",
                cancellationToken);
        }

        foreach (var image in images)
        {
            if (!isDryRun)
            {
                await installation.Client.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken);
            }

            Console.WriteLine($"{image.Spec.Image}: {(isDryRun ? "would be unloaded" : "unloaded")}");
            if (ImageUsers.Of(image, workloads).ToList() is [_, ..] users)
            {
                var effect = isDryRun ? "could not start without it" : "cannot start until it is loaded again";
                await Console.Error.WriteLineAsync(
                    $"Warning: {image.Spec.Image} is used by {NameList.Join(users)}. New containers {effect}",
                    cancellationToken);
            }
        }
    }
}
