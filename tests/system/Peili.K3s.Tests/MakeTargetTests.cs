using Peili.Demo.K3s;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.K3s.Tests;

/// <summary>The commands of <c>make test-k3s</c>. Docker is a fake that records them, and lacks the images that match MISSING.</summary>
public sealed class MakeTargetTests : IDisposable
{
    private const string Docker = """
        #!/bin/sh
        echo "$*" >>"${0%/*}/calls"
        case $* in *"$MISSING"*) echo "no route to the registry" >&2; exit 1 ;; esac

        """;

    private readonly TestDirectory _folder = new();

    private string[] Calls => File.ReadAllLines(_folder.PathOf("calls"));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Without_the_image_of_k3s_it_fails_with_the_reason_and_builds_nothing()
    {
        var result = await MakeAsync(missing: "rancher/k3s");

        result.ExitCode.ShouldNotBe(0);
        result.Error.ShouldMatch($"no route to the registry\n.*cannot pull {K3sImages.K3s}");
        Calls.ShouldNotContain(call => call.StartsWith("build", StringComparison.Ordinal));
    }

    [Fact]
    public async Task It_builds_only_what_the_tests_use()
    {
        (await MakeAsync(missing: "debian")).OutputOrThrow("make test-k3s");

        var builds = Calls.Where(call => call.StartsWith("build", StringComparison.Ordinal));
        builds.Select(call => call.Split(' ')[4]).ShouldBe(["agent", "operator", "k3s-tests"]);
        Calls.Where(call => call.StartsWith("run", StringComparison.Ordinal)).ShouldHaveSingleItem().ShouldEndWith(" -method *Loaded*");
    }

    private Task<CommandResult> MakeAsync(string missing)
    {
        File.SetUnixFileMode(_folder.Write("docker", Docker), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = $"PATH={_folder.Path}:{Environment.GetEnvironmentVariable("PATH")}";
        string[] command = [path, $"MISSING={missing}", "make", "-sC", Checkout.PathOf(), "test-k3s", "ARGS=-method *Loaded*"];
        return Command.RunAsync("env", command, "", TestContext.Current.CancellationToken);
    }
}
