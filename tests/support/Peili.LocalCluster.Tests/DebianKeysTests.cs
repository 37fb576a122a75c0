using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.LocalCluster.Tests;

/// <summary>scripts/setup/own-apt with the real apt, on a machine that lacks Debian's keys. The archive is a folder.</summary>
[Tier(Tier.E2E)]
public sealed class DebianKeysTests : IDisposable
{
    /// <summary>The exit status of the script if this machine's apt has no signed list of Debian 12 or 13 to copy.</summary>
    private const int Unavailable = 69;

    private readonly TestDirectory _folder = new();

    [Theory]
    [InlineData("true", null)]
    [InlineData("sed -i 's/^Label: .*/Label: forged/' $list", "BADSIG|manipulated")]
    [InlineData("shipped_keys=/dev/null", "NO_PUBKEY|Missing key")]
    public async Task The_shipped_keys_verify_what_Debian_has_signed_and_nothing_else(string change, string? refusal)
    {
        var script = $$"""
            signed=$(ls /var/lib/apt/lists/*_InRelease | grep -m 1 -E 'debian_dists_(bookworm|trixie)_') || exit {{Unavailable}}
            suite=$(sed -n 's/^Codename: //p' "$signed")
            list=archive/dists/$suite/InRelease
            install -D "$signed" $list
            . "$0"
            machine_keys=/nonexistent
            {{change}}
            own_apt "$PWD/apt" "deb [target-=Packages] file:$PWD/archive $suite main"
            LC_ALL=C apt-get "${apt[@]}" --error-on=any update
            """;
        string[] arguments = ["-ec", script, Checkout.PathOf("scripts", "setup", "own-apt")];
        var options = new CommandOptions { WorkingDirectory = _folder.Path };

        var result = await Command.RunAsync("bash", arguments, "", options, TestContext.Current.CancellationToken);

        Assert.SkipWhen(result.ExitCode == Unavailable, "apt has no package list of Debian 12 or 13 (apt-get update)");
        if (refusal is null)
        {
            result.ExitCode.ShouldBe(0, result.Error);
            return;
        }

        result.ExitCode.ShouldNotBe(0);
        result.Error.ShouldMatch(refusal);
    }

    public void Dispose() => _folder.Dispose();
}
