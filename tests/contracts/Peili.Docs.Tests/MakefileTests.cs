using Peili.Docs.Tests.Support;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Docs.Tests;

[Tier(Tier.Integration)]
public sealed class MakefileTests
{
    [Fact]
    public async Task Help_lists_every_target()
    {
        string[] arguments = ["--no-print-directory", "--directory", Checkout.PathOf(), "help"];
        var help = await Command.RunAsync("make", arguments, "", TestContext.Current.CancellationToken);

        help.OutputOrThrow("make help").Split('\n')
            .Where(line => line.StartsWith("  make ", StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1])
            .ShouldBe(Programs.Targets, ignoreOrder: true);
    }
}
