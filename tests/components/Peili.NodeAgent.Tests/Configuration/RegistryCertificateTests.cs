using System.Net;
using System.Security.Cryptography.X509Certificates;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Tests.Configuration;

public sealed class RegistryCertificateTests : IDisposable
{
    private static readonly IPEndPoint s_listener = IPEndPoint.Parse("127.0.0.1:29950");

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("peili-certificate-");

    private string PrivateFile => Path.Combine(_state.FullName, "registry.pem");

    private string PublicFile => Path.Combine(_state.FullName, "registry.crt");

    public void Dispose() => _state.Delete(recursive: true);

    [Fact]
    public void Certificate_is_made_once_and_only_its_owner_can_read_the_key()
    {
        using var first = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);
        using var second = RegistryCertificate.ReadOrCreate(_state.FullName, IPEndPoint.Parse("[::]:5000"));

        second.Thumbprint.ShouldBe(first.Thumbprint);
        File.GetUnixFileMode(PrivateFile).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.ReadAllText(PublicFile).ShouldBe($"{first.ExportCertificatePem()}\n");
    }

    [Fact]
    public void Key_and_password_that_a_restore_has_opened_to_all_users_are_closed_again()
    {
        using var first = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);
        RegistrySecretFile.ReadOrCreate(_state.FullName);
        string[] files = [PrivateFile, Path.Combine(_state.FullName, "registry.secret")];
        foreach (var file in files)
        {
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }

        using var second = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);
        RegistrySecretFile.ReadOrCreate(_state.FullName, replacesInvalid: true);

        files.ShouldAllBe(file => File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Theory]
    [InlineData("127.0.0.1:80")]
    [InlineData("127.0.0.1:443")]
    [InlineData("[::1]:80")]
    public void The_entry_with_a_certificate_names_the_port_of_the_listener(string listener) =>
        HostsTarget.EntryUrl(IPEndPoint.Parse(listener), "certificate").ShouldBe($"https://{listener}");

    [Theory]
    [InlineData(1970)]
    [InlineData(2500)]
    public void Certificate_is_valid_whatever_the_clock_says(int year)
    {
        using var certificate = RegistryCertificate.Create(s_listener);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(certificate);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTime = new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc);

        chain.Build(certificate).ShouldBeTrue();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    [InlineData(600)]
    public void Files_that_are_cut_short_are_replaced(int length)
    {
        using var lost = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);
        File.WriteAllText(PrivateFile, File.ReadAllText(PrivateFile)[..length]);
        File.WriteAllText(PublicFile, string.Empty);

        using var made = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);

        made.Thumbprint.ShouldNotBe(lost.Thumbprint);
        made.HasPrivateKey.ShouldBeTrue();
        File.ReadAllText(PublicFile).ShouldBe($"{made.ExportCertificatePem()}\n");
    }

    [Fact]
    public void Another_address_gets_another_certificate()
    {
        using var former = RegistryCertificate.ReadOrCreate(_state.FullName, s_listener);

        using var made = RegistryCertificate.ReadOrCreate(_state.FullName, IPEndPoint.Parse("[::1]:29950"));

        made.MatchesHostname("::1").ShouldBeTrue();
    }
}
