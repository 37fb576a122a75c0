using System.Net.Security;
using Peili.AgentApi.Security;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Tls;

public sealed class CipherOrderTests
{
    [Theory]
    [InlineData("Features\t: fp asimd evtstrm crc32 cpuid")] // Raspberry Pi 4
    [InlineData("flags\t\t: fpu sse sse2 pni cx16 hypervisor")] // kvm64
    [InlineData("flags\t\t: fpu sse sse2 pni ssse3 sse4_1 sse4_2 popcnt aes hypervisor")] // kvm64 with AES, but without PCLMULQDQ
    [InlineData("flags\t\t: fpu vaes pclmulqdq\nvmx flags\t: aes")]
    public void A_processor_without_instructions_for_AES_GCM_prefers_ChaCha20_and_still_offers_AES(string features)
    {
        var suites = Read(features).ShouldNotBeNull().AllowedCipherSuites;

        suites.ShouldBe(
            [TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_AES_128_GCM_SHA256]);
    }

    [Theory]
    [InlineData("Features\t: fp asimd evtstrm aes pmull sha1 sha2 crc32")] // Raspberry Pi 5
    [InlineData("flags\t\t: fpu sse sse2 pni pclmulqdq ssse3 aes")]
    [InlineData("model name\t: a sandbox that lists no features")]
    public void Other_processors_keep_the_order_of_OpenSSL(string features) => Read(features).ShouldBeNull();

    [Fact]
    public void So_does_a_machine_without_the_file() => CipherOrder.For("/nonexistent/cpuinfo").ShouldBeNull();

    private static CipherSuitesPolicy? Read(string features)
    {
        using var directory = new TestDirectory();
        return CipherOrder.For(directory.Write("cpuinfo", $"processor\t: 0\n{features}\nbugs\t\t:\n\n"));
    }
}
