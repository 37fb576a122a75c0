namespace Peili.LocalCluster.Security;

/// <summary>
/// Cluster keys for tests of a wrong key. A datagram names its key by a hint of one byte, and the hint selects the reason for the drop.
/// With random keys, that reason would differ in one run of 256.
/// </summary>
public static class TestKeys
{
    /// <summary>The key of the cluster under test.</summary>
    public const string Cluster = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";

    /// <summary>A wrong key with another hint. Its datagrams are dropped without a decryption, as <c>unknownKey</c>.</summary>
    public const string WithOtherHint = "AgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgI=";

    /// <summary>A wrong key with the hint of <see cref="Cluster"/>. Its datagrams fail the decryption, and count as <c>forged</c>.</summary>
    public const string WithSameHint = "VFRUVFRUVFRUVFRUVFRUVFRUVFRUVFRUVFRUVFRUVFQ=";
}
