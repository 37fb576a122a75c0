using System.CommandLine;
using Peili.Crds;
using Peili.Kubectl.Loading;
using Peili.Kubectl.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili unload</c>: removes loaded images.</summary>
internal static class UnloadCommand
{
    private const int MaxListedUsers = 10;

    private static readonly Argument<string[]> s_images = new("IMAGE")
    {
        Description = "Names of loaded images.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "unload",
            "Remove loaded images, and warn of workloads that use them. Containers keep running. Exit status 1 if a name is not loaded.",
            "kubectl peili unload local.peili.invalid/app:dev")
        {
            s_images,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed);
        var all = await LoadedImages.ListAsync(installation, cancellationToken);
        var images = parsed.GetRequiredValue(s_images).Select(name => LoadedImages.Find(all, name)).Distinct().ToList();
        var workloads = await WorkloadReader.ReadAsync(installation.Client, new ListOptions(), cancellationToken);
        if (workloads.Unread.Count > 0)
        {
            await Console.Error.WriteLineAsync(
                "Warning: you may not list all workloads, so some that use these images may be missing here");
        }

        foreach (var image in images)
        {
            await installation.Client.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken);
            Console.WriteLine($"{image.Spec.Image}: unloaded");
            if (ImageUsers.Of(image, workloads).ToList() is [_, ..] users)
            {
                var others = users.Count > MaxListedUsers ? $" and {users.Count - MaxListedUsers} more" : "";
                await Console.Error.WriteLineAsync($"Warning: {image.Spec.Image} is used by {string.Join(", ", users.Take(MaxListedUsers))}"
                    + $"{others}. New containers cannot start until it is loaded again");
            }
        }

        return ExitStatus.Success;
    }
}
