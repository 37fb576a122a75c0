using System.Net.Security;

namespace Peili.AgentApi.Security;

/// <summary>
/// OpenSSL prefers AES on every processor. Without instructions for it, as on a Raspberry Pi 4, ChaCha20 takes less than half the time.
/// </summary>
/// <remarks>A peer with AES instructions still sends with AES, which costs such a node about twice the CPU time of ChaCha20.</remarks>
public static class CipherOrder
{
    private static readonly Lazy<CipherSuitesPolicy?> s_ofThisMachine = new(() => For("/proc/cpuinfo"));

    /// <summary>The order for this machine's processor; null for OpenSSL's.</summary>
    public static CipherSuitesPolicy? OfThisMachine => s_ofThisMachine.Value;

    /// <summary>Returns the order for the processor that a file like /proc/cpuinfo describes; null for OpenSSL's.</summary>
    public static CipherSuitesPolicy? For(string cpuInfoPath)
    {
        if (!OperatingSystem.IsLinux() || ReadFeatures(cpuInfoPath) is not { } features)
        {
            return null;
        }

        // GCM also needs carry-less multiplication, which some virtual processors with AES lack.
        if (features.Contains("aes") && (features.Contains("pclmulqdq") || features.Contains("pmull")))
        {
            return null;
        }

        // AES stays, because OpenSSL's FIPS provider has no ChaCha20.
        return new CipherSuitesPolicy(
            [TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_AES_128_GCM_SHA256]);
    }

    /// <summary>Returns the first processor's "flags" on x86, or its "Features" on Arm; null if the machine hides them.</summary>
    private static string[]? ReadFeatures(string cpuInfoPath)
    {
        try
        {
            foreach (var line in File.ReadLines(cpuInfoPath))
            {
                if (line.Split(':', 2, StringSplitOptions.TrimEntries) is ["flags" or "Features", var features])
                {
                    return features.Split(' ');
                }
            }

            return null;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
