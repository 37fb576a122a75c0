using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Peili.Containerd;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Checks;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>The files that keep a remedy on a platform which writes containerd's configuration anew at each boot.</summary>
/// <param name="host">The host.</param>
/// <param name="flavor">Its flavor, with the folder that <c>config_path</c> is to name.</param>
internal sealed partial class BootFiles(HostRoot host, Flavor flavor)
{
    /// <summary>Returns true if an edit replaces a NodeConfig that has set version 3, which can void the owner's settings.</summary>
    public static bool ReplacesHarmfulFile(Flavor flavor, FileEdit edit) =>
        Path.GetDirectoryName(flavor.Remediation.BootFile) == Path.GetDirectoryName(edit.Path)
        && Nodeadm.SetsVersion3(Encoding.UTF8.GetString(edit.Before ?? []));

    /// <summary>Returns the edits that make a remedy last, and those that correct the files of an earlier one.</summary>
    /// <param name="needsMirroring">True if this remedy changes a setting that mirroring needs.</param>
    /// <param name="unpacks">The number of layers to unpack at once; null to keep that of an earlier remedy.</param>
    public List<FileEdit> Plan(bool needsMirroring, long? unpacks)
    {
        if (flavor.Remediation is not { BootFile: { } file, UnpackingBootFile: { } unpackingFile })
        {
            return [];
        }

        List<FileEdit> edits = [];
        var earlier = Nodeadm.ReadNodeConfig(host, file);
        if (needsMirroring || Nodeadm.SetsVersion3(earlier))
        {
            edits.Add(Edit(file, MirroringText(needsMirroring ? "" : earlier)));
        }

        var earlierUnpacking = Nodeadm.ReadNodeConfig(host, unpackingFile);
        var number = unpacks?.ToString(CultureInfo.InvariantCulture) ?? Unpacks().Match(earlierUnpacking).Value;
        if (unpacks is not null || (Nodeadm.SetsVersion3(earlierUnpacking) && number.Length > 0))
        {
            edits.Add(Edit(unpackingFile, Unpacks().Replace(SnippetOf(flavor, Finding.UnpackingInTurn), number)));
        }

        return edits.FindAll(edit => !edit.After.AsSpan().SequenceEqual(edit.Before));
    }

    /// <summary>A file that is only corrected keeps its hosts folder.</summary>
    private string MirroringText(string earlier)
    {
        var folder = HostsFolder().Match(earlier);
        var here = folder.Success ? flavor with { Paths = flavor.Paths with { Hosts = folder.Value } } : flavor;
        return SnippetOf(here, Finding.LayersDiscarded);
    }

    private string SnippetOf(Flavor here, Finding finding) => Nodeadm.StepFor(host, here, finding)!.Snippets.Single().Text;

    private FileEdit Edit(string path, string text) => FileEdit.Of(host, path, Encoding.UTF8.GetBytes(text));

    [GeneratedRegex("(?<=max_concurrent_unpacks = )[0-9]+", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Unpacks();

    [GeneratedRegex("(?<=config_path = \")[^\"]+", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex HostsFolder();
}
