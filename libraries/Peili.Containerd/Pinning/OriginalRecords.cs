using System.Security.Cryptography;
using System.Text;

namespace Peili.Containerd.Pinning;

/// <summary>
/// Converts between an image record that a node had before its name was loaded, and the backup of that record. A backup is a record of
/// its own with the same target and labels. So it holds the content, and is pinned only if the original was.
/// </summary>
public static class OriginalRecords
{
    /// <summary>The names of all backups begin with this.</summary>
    public const string Prefix = "peili.invalid/original:";

    private const string NameLabel = "peili.dev/original-name";

    /// <summary>Returns the name of the backup of a record.</summary>
    public static string BackupNameOf(string name) => Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Returns the backup of a record.</summary>
    public static Image ToBackup(Image original)
    {
        var labels = new Dictionary<string, string>(original.Labels, StringComparer.Ordinal) { [NameLabel] = original.Name };
        return new Image(BackupNameOf(original.Name), original.Target, labels);
    }

    /// <summary>Returns the record that a backup was made of; null if this is no backup.</summary>
    public static Image? FromBackup(Image backup)
    {
        var labels = new Dictionary<string, string>(backup.Labels, StringComparer.Ordinal);
        return labels.Remove(NameLabel, out var name) && backup.Name == BackupNameOf(name) ? new Image(name, backup.Target, labels) : null;
    }
}
