using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Demo.K3s;

/// <summary>
/// Runs the kubectl plugin in a container beside the nodes. It has the agent's image, because the demo's plugin needs .NET. A volume that
/// it shares with the server holds what a user would have: the plugin, its images, kubectl and a kubeconfig.
/// </summary>
internal static class K3sPlugin
{
    /// <summary>The path of the volume.</summary>
    internal const string Folder = "/files";

    /// <summary>Higher exit statuses mean that the command failed.</summary>
    private const int MaxAnswerStatus = 2;

    /// <summary>Fills the volume.</summary>
    internal static async Task ProvidePluginAsync(this K3sCluster cluster, CancellationToken cancellationToken)
    {
        var server = cluster.Nodes[0];
        var program = new FileInfo(Path.Combine(Checkout.Programs, "kubectl-peili"));
        var files = new DirectoryInfo(Path.GetDirectoryName((program.ResolveLinkTarget(returnFinalTarget: true) ?? program).FullName)!);
        await server.Container.CopyAsync(files, Folder, ct: cancellationToken);
        await server.RunAsync(
            cancellationToken,
            "sh",
            "-c",
            $"""
            set -e
            mkdir -p {Folder}/images
            cp -L "$(command -v kubectl)" {Folder}/kubectl
            chmod +x {Folder}/kubectl {Folder}/kubectl-peili
            kubectl config view --raw --flatten | sed -E 's#server: https://[^:]+#server: https://{server.Name}#' >{Folder}/kubeconfig
            """);

        var folder = Directory.CreateTempSubdirectory("peili-demo-");
        try
        {
            var archive = Path.Combine(folder.FullName, "peili.tar");
            await cluster.Engine.SaveAsync(K3sImages.Programs, archive, cancellationToken);
            await cluster.Engine.CopyAsync(archive, server.Container.Id, $"{Folder}/images", cancellationToken);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Builds an image and loads it with one copy, so that other nodes have to pull it. Returns the plugin's output.</summary>
    internal static async Task<string> LoadAsync(
        this K3sCluster cluster, ImageRecipe recipe, string name, CancellationToken cancellationToken)
    {
        await cluster.AllowLoadsAsync(cancellationToken);
        var folder = Directory.CreateTempSubdirectory("peili-demo-");
        try
        {
            var archive = Path.Combine(folder.FullName, "image.tar");
            var image = await ImageBuilder.BuildAsync(recipe, folder.FullName, cancellationToken);
            await image.WriteOciArchiveAsync(archive, name, cancellationToken);
            return await cluster.PluginAsync($"load {Folder}/image.tar --copies 1", cancellationToken, archive);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Runs <c>kubectl peili</c> as the administrator, and returns its output.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="command">The arguments, separated by spaces.</param>
    /// <param name="cancellationToken">Ends the plugin.</param>
    /// <param name="files">Files of this machine, which the plugin finds in <see cref="Folder"/>.</param>
    /// <exception cref="InvalidOperationException">It failed; the message has its output.</exception>
    internal static async Task<string> PluginAsync(
        this K3sCluster cluster, string command, CancellationToken cancellationToken, params string[] files)
    {
        foreach (var file in files)
        {
            await cluster.Engine.CopyAsync(file, cluster.Nodes[0].Container.Id, Folder, cancellationToken);
        }

        var container = new JsonObject
        {
            ["Image"] = K3sImages.Programs[0],
            ["Entrypoint"] = new JsonArray([.. $"{Folder}/kubectl-peili {command}".Split(' ').Select(word => JsonValue.Create(word))]),
            ["Env"] = new JsonArray($"PATH={Folder}", $"HOME={Folder}", $"KUBECONFIG={Folder}/kubeconfig"),
            ["Labels"] = new JsonObject { [K3sImages.Label] = K3sImages.Run },
            ["HostConfig"] = new JsonObject
            {
                ["NetworkMode"] = cluster.NetworkName,
                ["Binds"] = new JsonArray($"{cluster.PluginVolumeName}:{Folder}"),
            },
        };
        var (status, output) = await OneShotContainer.RunAsync(cluster.Engine, container, cancellationToken);
        return status <= MaxAnswerStatus ? output : throw new InvalidOperationException($"kubectl peili {command}: {output}");
    }
}
