using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.LocalCluster.Tests;

/// <summary>scripts/setup/as-root. A fake sudo drops all variables whatever its options say, as sudo-rs 0.2.5 does.</summary>
public sealed class AsRootTests
{
    [Fact]
    public async Task The_command_gets_the_callers_variables_and_its_status_comes_back()
    {
        const string script =
            """
            cat >sudo <<'END'
            #!/bin/sh
            while [ "${1#-}" != "$1" ]; do shift; done
            exec env -i PATH="$PATH" "$@"
            END
            chmod +x sudo
            PATH=$PWD:$PATH TMPDIR=$PWD ONLY='pulls $(docs)' CI=true "$0" sh -c 'printenv ONLY CI; exit 69'
            """;
        using var folder = new TestDirectory();
        string[] arguments = ["-ec", script, Checkout.PathOf("scripts", "setup", "as-root")];
        var options = new CommandOptions { WorkingDirectory = folder.Path };

        var result = await Command.RunAsync("sh", arguments, "", options, TestContext.Current.CancellationToken);

        result.Output.ShouldBe("pulls $(docs)\ntrue\n", result.Error);
        result.ExitCode.ShouldBe(69);
        Directory.GetFiles(folder.Path).ShouldBe([folder.PathOf("sudo")]);
    }
}
