using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;

namespace Peili.Pulls.Tests.Upgrades;

/// <summary>
/// The folder <c>node</c> of a recorded release: the agent's files in <c>state</c>, and containerd's metadata in <c>containerd</c>.
/// Digests, containerd's socket and the expiry of leases are placeholders, also in binary files.
/// </summary>
internal sealed partial class NodeRecording(string release, ClusterNode node, UpgradeImages images)
{
    private const string Expiry = "{expiry}";

    /// <summary>Peili.Releases.Tests records these parts of the state path.</summary>
    private static readonly string[] s_recordedElsewhere = ["hosts", "overlay.json", "registry.secret"];

    /// <summary>The releases that have such a folder.</summary>
    public static IEnumerable<string> Releases =>
        RecordedRelease.Versions.Where(version => Directory.Exists(RecordedRelease.PathOf(version, "node")));

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string StateFolder => RecordedRelease.PathOf(release, "node", "state");

    private string MetadataFile => RecordedRelease.PathOf(release, "node", "containerd");

    /// <summary>Records a node whose agent is stopped.</summary>
    public async Task SaveAsync()
    {
        var placeholders = await ListPlaceholdersAsync();
        var files = ListFiles(node.Agent.StatePath)
            .Where(file => !s_recordedElsewhere.Contains(file.Split('/')[0], StringComparer.Ordinal));
        await CopyAsync(files, node.Agent.StatePath, StateFolder, text => Generalize(text, placeholders));
        await File.WriteAllLinesAsync(MetadataFile, await ReadMetadataAsync(placeholders), Cancelled);
    }

    /// <summary>Turns an empty node, whose agent is stopped, into the recorded one.</summary>
    public async Task RestoreAsync()
    {
        var placeholders = await ListPlaceholdersAsync();
        await CopyAsync(ListFiles(StateFolder), StateFolder, node.Agent.StatePath, text => Expand(text, placeholders));

        var recorded = await File.ReadAllLinesAsync(MetadataFile, Cancelled);
        using var metadata = new ContainerdMetadata(node.Containerd);
        await metadata.RestoreAsync([.. recorded.Select(line => Expand(line, placeholders))], PullAndRemoveImagesAsync, Cancelled);

        // Anything else in containerd could hold the layers that the agent must hold.
        (await ReadMetadataAsync(placeholders)).ShouldBe(recorded);
    }

    private static IEnumerable<string> ListFiles(string folder) =>
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(folder, file));

    /// <summary>Latin-1 maps each byte to one character, so binary files survive the edit.</summary>
    private static async Task CopyAsync(IEnumerable<string> files, string from, string to, Func<string, string> edit)
    {
        foreach (var file in files)
        {
            var bytes = await File.ReadAllBytesAsync(Path.Combine(from, file), Cancelled);
            var edited = edit(Encoding.Latin1.GetString(bytes));
            var target = Path.Combine(to, file);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            await File.WriteAllBytesAsync(target, Encoding.Latin1.GetBytes(edited), Cancelled);
        }
    }

    private static string Generalize(string text, Dictionary<string, string> placeholders) =>
        placeholders.Aggregate(text, (edited, entry) => edited.Replace(entry.Value, entry.Key, StringComparison.Ordinal));

    private static string Expand(string text, Dictionary<string, string> placeholders) =>
        placeholders.Aggregate(text, (edited, entry) => edited.Replace(entry.Key, entry.Value, StringComparison.Ordinal));

    private async Task<Dictionary<string, string>> ListPlaceholdersAsync()
    {
        var placeholders = new Dictionary<string, string>(await images.ListDigestsAsync(), StringComparer.Ordinal);
        placeholders["{socket}"] = node.Containerd.SocketPath;
        placeholders[Expiry] = DateTime.UtcNow.AddHours(3).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return placeholders;
    }

    private async Task<string[]> ReadMetadataAsync(Dictionary<string, string> placeholders)
    {
        using var metadata = new ContainerdMetadata(node.Containerd);
        var lines = await metadata.ReadAsync(Cancelled);
        return [.. lines.Select(line => Generalize(ExpiryValue().Replace(line, Expiry), placeholders)).Order(StringComparer.Ordinal)];
    }

    private async Task PullAndRemoveImagesAsync()
    {
        foreach (var image in images.All)
        {
            var pull = await node.Containerd.PullAsync(image.ByTag, UpgradeImages.Owner, timeout: null, Cancelled);
            pull.Error.ShouldBeNull();
            await node.Containerd.RemoveImageAsync(image.ByTag, Cancelled);
        }
    }

    [GeneratedRegex(@"(?<= containerd\.io/gc\.expire )\S+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex ExpiryValue();
}
