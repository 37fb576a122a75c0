using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>
/// The plugin's archive of <c>make package</c>, unpacked outside the checkout. Outside of <c>make test-e2e</c>: a folder like it.
/// </summary>
internal sealed class UnpackedRelease : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-release-");

    private UnpackedRelease()
    {
    }

    public string Images => Path.Combine(_folder.FullName, "images");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<UnpackedRelease> CreateAsync()
    {
        const string unpack = """tar -xzf "$4"/kubectl-peili-*.tar.gz""";
        const string copy =
            """cp -r "$(dirname "$(readlink -f "$1/artifacts/bin/kubectl-peili")")/." . && mkdir images && cp "$2" "$3" images""";
        var release = new UnpackedRelease();
        var script = Checkout.Package is null ? copy : unpack;
        var archives = (await PackedImages.PackAsync(Cancellation)).Archives;
        string[] arguments =
            ["-c", $"cd \"$0\" && {script}", release._folder.FullName, Checkout.PathOf(), .. archives, Checkout.Package ?? ""];
        (await Command.RunAsync("sh", arguments, "", Cancellation)).OutputOrThrow("unpacking the release");
        return release;
    }

    /// <summary>Runs the plugin with a kubeconfig and nothing else: no kubectl, Helm or checkout.</summary>
    public Task<CommandResult> RunAsync(RealCluster cluster, params string[] arguments) =>
        Command.RunAsync("env", CommandOf(cluster, arguments), "", Cancellation);

    /// <summary>Starts the plugin. The caller ends it.</summary>
    public Process Start(RealCluster cluster, params string[] arguments) => Command.Start("env", CommandOf(cluster, arguments));

    public void Dispose() => _folder.Delete(recursive: true);

    private string[] CommandOf(RealCluster cluster, string[] arguments) =>
    [
        "--chdir=/", "PATH=", $"KUBECONFIG={cluster.Kubernetes.KubeConfig}", Path.Combine(_folder.FullName, "kubectl-peili"), .. arguments,
    ];
}
