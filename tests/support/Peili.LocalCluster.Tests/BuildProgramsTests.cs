using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.LocalCluster.Tests;

/// <summary>scripts/build/build-programs in a small checkout, with a fake compiler that counts its calls.</summary>
public sealed class BuildProgramsTests : IDisposable
{
    private const string AgentBuild = "artifacts/dotnet/bin/Peili.NodeAgent/release";

    private const string SetUp =
        """
        here=$PWD
        (cd "$0" && cp -r --parents scripts/build Directory.Build.props libraries/*/*.xml */*/*.csproj kubectl-peili/*/k* "$here")
        for project in NodeAgent Operator Kubectl; do
            mkdir -p artifacts/dotnet/bin/Peili.$project/release
            echo code >artifacts/dotnet/bin/Peili.$project/release/program.dll
        done
        cat >dotnet <<'END'
        #!/bin/sh
        echo "$2" >>compiled
        mkdir -p artifacts/native
        echo native | tee artifacts/native/peili-agent artifacts/native/peili-operator >artifacts/native/kubectl-peili
        END
        chmod +x dotnet
        echo '#!/bin/sh' >scripts/build/describe-program
        """;

    private readonly TestDirectory _checkout = new();

    private bool IsAgentNative => new FileInfo(_checkout.PathOf("artifacts/bin/peili-agent")) is { Exists: true, LinkTarget: null };

    [Fact]
    public async Task Only_changed_code_is_compiled_again()
    {
        await RunAsync($"{SetUp}\nscripts/build/build-programs --native && rm compiled");

        await RunAsync($"touch --date=tomorrow artifacts/dotnet/bin/*/release/*.dll && echo new >{AgentBuild}/program.dll");
        await RunAsync("scripts/build/build-programs --native");

        (await RunAsync("cat compiled")).ShouldBe("node-agent/Peili.NodeAgent\n");
    }

    [Fact]
    public async Task A_build_warns_when_it_replaces_a_native_program_and_restores_it_for_the_same_code()
    {
        const string link = $"scripts/build/build-programs --link peili-agent {AgentBuild}";
        await RunAsync($"{SetUp}\nscripts/build/build-programs --native");

        (await RunAsync($"echo new >{AgentBuild}/program.dll && {link}")).ShouldContain("warning");
        IsAgentNative.ShouldBeFalse();

        (await RunAsync($"echo code >{AgentBuild}/program.dll && {link}")).ShouldBeEmpty();
        IsAgentNative.ShouldBeTrue();
    }

    public void Dispose() => _checkout.Dispose();

    private async Task<string> RunAsync(string script)
    {
        var options = new CommandOptions { WorkingDirectory = _checkout.Path };
        var result = await Command.RunAsync(
            "sh", ["-ec", $"PATH=$PWD:$PATH\n{script}", Checkout.PathOf()], "", options, TestContext.Current.CancellationToken);
        return result.OutputOrThrow(script);
    }
}
