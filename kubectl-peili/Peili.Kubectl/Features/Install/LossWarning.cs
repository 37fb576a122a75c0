using Peili.Crds;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Names the loaded images that <c>uninstall</c> removes, and the workloads that use them.</summary>
internal static class LossWarning
{
    /// <summary>Returns the lines of the warning; none if no image is loaded.</summary>
    public static async Task<IReadOnlyList<string>> ReadAsync(ApiClient client, CancellationToken cancellationToken)
    {
        var all = await OwnResources.ListAsync(client, CrdKinds.LoadedImage, cancellationToken);
        var images = all.Where(image => image.Spec.Content is not null).OrderBy(image => image.Spec.Image, StringComparer.Ordinal).ToList();
        if (images.Count == 0)
        {
            return [];
        }

        var workloads = await WorkloadReader.ReadAsync(client, new ListOptions(), cancellationToken);
        var uses = images.Select(image => (Name: image.Spec.Image, Users: ImageUsers.Of(image, workloads).ToList()));

        // The images in use come last, where a long list leaves them on the screen.
        List<string> lines = ["warning: uninstall removes these loaded images. Keep them with kubectl peili save --file FILE"];
        lines.AddRange(uses.OrderBy(use => use.Users.Count > 0).Select(use => $"  {use.Name}{Describe(use.Users)}"));
        lines.Add("warning: new containers of these images start only if a registry has the image, or the node had it before");
        if (workloads.Unread.Count > 0)
        {
            lines.Add("warning: you may not list all workloads, so some that use these images may be missing here");
        }

        return lines;
    }

    /// <summary>Asks if standard input is a terminal. Without one it returns, so that scripts do not wait.</summary>
    /// <exception cref="IOException">The answer is no, or nobody can give one.</exception>
    public static async Task ConfirmAsync(IReadOnlyList<string> warning, CancellationToken cancellationToken)
    {
        if (!Question.HasTerminal)
        {
            return;
        }

        if (Question.IsInBackground)
        {
            throw new IOException("cannot ask about the loaded images in the background or under timeout; nothing was removed. Add --yes");
        }

        if (!await Question.ConfirmAsync(warning, "Remove Peili and these images?", cancellationToken))
        {
            throw new IOException("cancelled; nothing was removed");
        }
    }

    private static string Describe(List<string> users)
    {
        return users.Count == 0 ? "" : $", used by {NameList.Join(users)}";
    }
}
