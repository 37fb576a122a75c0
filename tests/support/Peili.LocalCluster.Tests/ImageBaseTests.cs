using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;

namespace Peili.LocalCluster.Tests;

/// <summary>When the images' base gets new packages. A fake apt-get serves made-up ones of the version in VERSION, or fails.</summary>
[Tier(Tier.E2E)]
public sealed class ImageBaseTests : IDisposable
{
    private const string FakeApt = """
        #!/bin/sh -e
        case " $* " in *" download "*) ;; *) exit 0 ;; esac
        [ -n "$VERSION" ] || { echo "E: no network" && exit 100; }
        mkdir -p source/DEBIAN source/usr/share/doc source/usr/share/ca-certificates/mozilla
        echo >source/usr/share/ca-certificates/mozilla/ca.crt
        printf 'Package: libssl3\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: none\n' "$VERSION" >source/DEBIAN/control
        dpkg-deb --build source "libssl3_$VERSION.deb"
        rm -r source

        """;

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("2 hours ago", "VERSION=2", "2", null)]
    [InlineData("now", "VERSION=2", "1", null)]
    [InlineData("60 days ago", "VERSION=2 REFRESH_BASE=no", "1", null)]
    [InlineData("1441 hours ago", "VERSION=", "1", "were fetched 60 days ago")]
    public async Task A_build_gets_current_packages_or_warns_with_the_age_of_the_cached_ones(
        string fetched, string variables, string version, string? warning)
    {
        Assert.SkipWhen(Tools.TryFind("dpkg-deb") is null, "dpkg-deb is not on this machine");
        var script = $"""
            cat >apt-get && chmod +x apt-get
            export PATH="$PWD:$PATH" XDG_CACHE_HOME="$PWD/cache" REFRESH_BASE=
            VERSION=1 "$0" --base >/dev/null
            touch --date='{fetched}' cache/peili/image-base/*
            {variables} "$0" --base | tar -xO ./var/lib/dpkg/status.d/libssl3
            """;
        string[] arguments = ["-ec", script, Checkout.PathOf("scripts", "build", "build-images")];
        var options = new CommandOptions { WorkingDirectory = _directory.Path };

        var result = await Command.RunAsync("sh", arguments, FakeApt, options, TestContext.Current.CancellationToken);

        result.OutputOrThrow("build-images").ShouldContain($"Version: {version}\n");
        if (warning is null)
        {
            result.Error.ShouldBeEmpty();
        }
        else
        {
            result.Error.ShouldContain(warning);
        }
    }
}
