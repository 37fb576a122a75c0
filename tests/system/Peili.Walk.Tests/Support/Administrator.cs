using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Walk.Tests.Support;

/// <summary>A shell with kubectl, a kubeconfig, and the unpacked archive of the plugin.</summary>
internal sealed class Administrator(Site site, CommandOptions shell)
{
    private static readonly Poll s_poll = new(Site.Deadline, TimeSpan.FromSeconds(2));

    public static string? WhyNot =>
        Checkout.Package is null
            ? "no release was packed (make test-all, or PEILI_PACKAGE)"
            : KubernetesPrograms.Here.WhyNot("kubectl", "busybox");

    public static async Task<Administrator> CreateAsync(Site site, string kubeConfig)
    {
        var home = Directory.CreateDirectory(Path.Combine(site.Folder, "administrator")).FullName;
        var archive = Directory.GetFiles(Checkout.Package!, "kubectl-peili-*.tar.gz").Single();
        (await site.RunAsync("tar", ["--extract", "--file", archive, "--directory", home])).OutputOrThrow("unpacking the plugin");
        File.CreateSymbolicLink(Path.Combine(home, "kubectl"), KubernetesPrograms.Here.Find("kubectl"));
        var variables = new Dictionary<string, string>
        {
            ["HOME"] = home,
            ["KUBECONFIG"] = Path.Combine(home, "kubeconfig"),
            ["PATH"] = $"{home}:/usr/bin:/bin",
        };
        await File.WriteAllTextAsync(variables["KUBECONFIG"], kubeConfig, Site.Cancellation);
        return new Administrator(site, new CommandOptions { Environment = variables });
    }

    public Task<CommandResult> TryAsync(string command) => site.RunAsync("sh", ["-c", command], shell);

    /// <exception cref="InvalidOperationException">The command failed. The message has its output.</exception>
    public async Task<string> RunAsync(string command) => (await TryAsync(command)).OutputOrThrow(command);

    /// <summary>Returns a JSONPath template's text for each selected object, unless that text is empty.</summary>
    public async Task<string[]> GetAsync(string objects, string template)
    {
        var command = ListCommand(objects, template);
        return LinesOf((await Site.RunQuietlyAsync("sh", ["-c", command], shell)).OutputOrThrow(command));
    }

    /// <summary>Waits until the result of <see cref="GetAsync"/> meets a condition, also through a restart of the API server.</summary>
    public async Task<string[]> WaitForAsync(string objects, string template, Func<string[], bool> condition)
    {
        var result = await WaitAsync(ListCommand(objects, template), result => result.ExitCode == 0 && condition(LinesOf(result.Output)));
        return LinesOf(result.Output);
    }

    /// <summary>Waits until a command that only reads ends with 0.</summary>
    public Task WaitForSuccessAsync(string command) => WaitAsync(command, result => result.ExitCode == 0);

    private static string ListCommand(string objects, string template) =>
        $$"""kubectl get {{objects}} --output 'jsonpath={range .items[*]}{{template}}{"\n"}{end}'""";

    private static string[] LinesOf(string output) => output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task<CommandResult> WaitAsync(string command, Func<CommandResult, bool> condition)
    {
        site.Log($"waiting for: {command}");
        var last = new CommandResult(0, "", "");
        await s_poll.UntilAsync(CheckAsync, () => $"{command}\n{last.Output}{last.Error}", Site.Cancellation);
        site.Log(last.Output.TrimEnd());
        return last;

        async Task<bool> CheckAsync()
        {
            last = await Site.RunQuietlyAsync("sh", ["-c", command], shell);
            return condition(last);
        }
    }
}
