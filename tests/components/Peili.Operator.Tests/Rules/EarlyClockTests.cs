using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Tests.Rules;

/// <summary>Machines without a clock battery boot with a time before the last rotation.</summary>
public sealed class EarlyClockTests
{
    private static readonly DateTimeOffset s_now = new(2030, 6, 1, 12, 0, 0, TimeSpan.Zero);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void A_new_certificate_is_accepted_by_any_earlier_clock_and_expires_after_a_year()
    {
        var credentials = Issue(Authority.Create(s_now), s_now);

        Judge(credentials, DateTimeOffset.UnixEpoch.AddSeconds(10)).ShouldBeNull();
        Judge(credentials, s_now.AddDays(364)).ShouldBeNull();
        Judge(credentials, s_now.AddDays(366)).ShouldBe(RefusalReason.NotTimeValid);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_an_operator_issues_while_its_clock_is_years_behind_has_not_expired_for_others(bool isAuthorityOld)
    {
        var authority = isAuthorityOld ? CreateOldAuthority() : Authority.Create(s_now);

        var credentials = Issue(authority, s_now.AddYears(-3));

        Judge(credentials, s_now.AddDays(364)).ShouldBeNull();
        Judge(credentials, s_now.AddDays(366)).ShouldBe(RefusalReason.NotTimeValid);
    }

    [Fact]
    public void Under_an_old_authority_a_certificate_begins_with_its_issuer()
    {
        var credentials = Issue(CreateOldAuthority(), s_now.AddDays(80));

        credentials.ValidFrom.ShouldBe(s_now.UtcDateTime.AddHours(-1));
        credentials.ValidUntil.ShouldBe(s_now.UtcDateTime.AddDays(80 + 365));
    }

    [Fact]
    public async Task An_operator_whose_clock_is_before_an_old_authority_names_the_clock()
    {
        var time = new FakeTimeProvider(s_now.AddDays(-2));
        var trust = Trust.Create(s_now) with { Authority = CreateOldAuthority() };
        var credentials = new OperatorCredentials(time);
        credentials.Follow(trust);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var agent = new AgentEndpoint("a", (IPEndPoint)listener.LocalEndpoint);
        using var client = new AgentClient(credentials.ForAgents, time, TimeSpan.FromMinutes(1));

        var call = client.StatusAsync(agent, Cancellation);
        await using var tls = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(Cancellation), ownsSocket: true));
        var serving = tls.AuthenticateAsServerAsync(PeerHandshake.ForServer(Issue(trust.Authority, s_now), (_, _) => true), Cancellation);

        AgentFailure.Describe(await Should.ThrowAsync<AgentUnreachableException>(call), agent.Address).ShouldBe(
            "its certificate is valid only from 2030-06-01 11:00:00Z, and the operator's clock is behind that: "
            + "set the clocks of the nodes, as by NTP");

        // The server's end of a rejected handshake may fail too.
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private static PeerCredentials Issue(Authority authority, DateTimeOffset now)
    {
        var (certificate, key) = authority.Issue(PeerIdentity.Agent, now);
        return PeerCredentials.Parse(authority.Certificate, certificate, key);
    }

    private static RefusalReason? Judge(PeerCredentials credentials, DateTimeOffset now) =>
        credentials.Refuse(credentials.Certificate, [], now);

    /// <summary>As releases before 0.8.0 do.</summary>
    private static Authority CreateOldAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=peili old", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        using var certificate = request.CreateSelfSigned(s_now.AddHours(-1), s_now.AddDays(3650));
        return new Authority(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }
}
