namespace Peili.Flavors;

/// <summary>What to do about one finding on one flavor.</summary>
/// <param name="Finding">The finding.</param>
/// <param name="Text">What to do, in a sentence or two.</param>
/// <param name="Snippets">What to paste, by version of containerd's configuration, the lowest first; none where there is nothing to paste.</param>
public sealed record FlavorStep(Finding Finding, string Text, IReadOnlyList<FlavorSnippet> Snippets)
{
    /// <summary>A path in a RegistryMirror applies to all its nodes, so setting it for one can break the others.</summary>
    private const string OwnMirror = " That field applies to all nodes of the RegistryMirror. If only some need it, "
        + "set it in a copy that has their labels in spec.nodeSelector, and a higher spec.priority.";

    /// <summary>What to paste into, or beside, a configuration of this version; null where there is nothing.</summary>
    /// <param name="config">The version; 1 to 4.</param>
    public string? SnippetFor(int config) => FlavorSnippet.For(Snippets, config);

    /// <summary>The same step with a flavor's own paths in it.</summary>
    internal FlavorStep For(Flavor flavor)
    {
        var source = flavor.Remediation.Edits switch
        {
            RemediationKind.None => $"the template or settings from which {flavor.Title} generates {{config}}",
            RemediationKind.DropIn => $"the file that has the setting, or else in {flavor.Remediation.Path}",
            _ => "the file that the finding names",
        };
        string Remediate(string options) => flavor.Remediation.Edits == RemediationKind.None ? "" : $" Or run peili-agent remediate{options}.";
        string Fill(string text) => text
            .Replace("{source}", source, StringComparison.Ordinal)
            .Replace("{config}", flavor.Paths.Config ?? "containerd's configuration", StringComparison.Ordinal)
            .Replace("{hosts}", flavor.Paths.Hosts ?? "certs.d", StringComparison.Ordinal)
            .Replace("{restart}", flavor.Restart ?? "restart containerd", StringComparison.Ordinal)
            .Replace("{own-mirror}", OwnMirror, StringComparison.Ordinal)
            .Replace("{remediate}", Remediate(""), StringComparison.Ordinal)
            .Replace("{remediate-unpacks}", Remediate(" --concurrent-unpacks NUMBER"), StringComparison.Ordinal)
            .Replace("{remediate-one-unpack}", Remediate(" --concurrent-unpacks 1"), StringComparison.Ordinal);

        return this with { Text = Fill(Text), Snippets = [.. Snippets.Select(snippet => snippet with { Text = Fill(snippet.Text) })] };
    }
}
