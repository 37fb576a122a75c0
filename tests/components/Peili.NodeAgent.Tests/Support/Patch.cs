using Peili.LocalCluster.Processes;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>The program <c>patch</c>.</summary>
internal static class Patch
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(60);

    /// <summary>Applies a diff in a folder.</summary>
    public static async Task ApplyAsync(string directory, string diff, params string[] options)
    {
        var patch = await Command.RunAsync("patch", ["--batch", "--directory", directory, .. options], diff, TestContext.Current.CancellationToken)
            .WaitAsync(s_bound);
        patch.ExitCode.ShouldBe(0, $"{patch.Output}{patch.Error}\n{diff}");
    }
}
