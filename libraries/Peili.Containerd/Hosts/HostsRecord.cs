using System.Text.Json;

namespace Peili.Containerd.Hosts;

/// <summary>Who wrote our part of a hosts.toml. It is stored with the file's backup.</summary>
/// <param name="Author">The command whose hosts are in the file.</param>
/// <param name="Configured">What <c>configure</c> asked for, also while an agent overrides it; null if it never wrote the file.</param>
internal sealed record HostsRecord(HostsAuthor Author, ConfiguredHosts? Configured)
{
    /// <summary>Returns null for a damaged record. The hosts file is then treated like one of a release that kept none.</summary>
    public static HostsRecord? Parse(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, HostsRecordJson.Default.HostsRecord);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Serialize() => JsonSerializer.SerializeToUtf8Bytes(this, HostsRecordJson.Default.HostsRecord);
}
