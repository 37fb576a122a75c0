using System.Text.RegularExpressions;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>The kustomize bases name images at a domain that the project does not own, so nothing may tell users to apply them.</summary>
public sealed partial class UnownedImageTests
{
    private static readonly string[] s_folders =
    [
        ".github", "config", "crds", "docs", "kubectl-peili", "libraries", "node-agent", "operator", "scripts", "tests/tools/Peili.Demo",
    ];

    [Fact]
    public void No_message_or_page_tells_users_to_apply_a_base()
    {
        var files = s_folders.SelectMany(folder => Directory.EnumerateFiles(Checkout.PathOf(folder), "*", SearchOption.AllDirectories))
            .Concat(Directory.EnumerateFiles(Checkout.PathOf()));

        files.Where(file => AppliesBase.IsMatch(File.ReadAllText(file))).ShouldBeEmpty();
    }

    [GeneratedRegex(@"(apply|create) (-k|--kustomize|-f)[ =]\S*config/(default|legacy|manager|\{)", RegexOptions.ExplicitCapture, 5000)]
    private static partial Regex AppliesBase { get; }
}
