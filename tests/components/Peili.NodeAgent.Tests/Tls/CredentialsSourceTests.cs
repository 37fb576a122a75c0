using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.Hosting;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Tls;

/// <summary>A rotation writes the key and the certificate one after the other.</summary>
public sealed class CredentialsSourceTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly CertificateAuthority _authority = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FailureTable _failures = new(TimeProvider.System, NullLogger<FailureTable>.Instance);
    private readonly TlsFiles _files;

    public CredentialsSourceTests()
    {
        _files = new TlsFiles(_directory.PathOf("ca.crt"), _directory.PathOf("tls.crt"), _directory.PathOf("tls.key"));
        var (certificate, key) = _authority.Issue();
        File.WriteAllText(_files.Authorities, _authority.Pem);
        File.WriteAllText(_files.Certificate, certificate);
        File.WriteAllText(_files.Key, key);
    }

    [Fact]
    public async Task A_key_without_its_certificate_is_ignored_until_that_follows()
    {
        var source = Create();
        using var looked = new SemaphoreSlim(0);
        using var stopping = new CancellationTokenSource();
        source.Looked = () => looked.Release();
        var (first, next) = (source.Current, _authority.Issue());
        var running = source.RunAsync(stopping.Token);

        await WriteAsync(_files.Key, next.Key);
        source.Current.ShouldBeSameAs(first);
        await WriteAsync(_files.Certificate, next.Certificate);
        source.Current.Fingerprint.ShouldNotBe(first.Fingerprint);
        await stopping.CancelAsync();

        async Task WriteAsync(string path, string text)
        {
            await File.WriteAllTextAsync(path, text, TestContext.Current.CancellationToken);
            _time.Advance(WatchedFiles.Period);
            await await Task.WhenAny(running, looked.WaitAsync(TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public void At_the_start_such_a_key_is_refused_with_the_names_of_the_files()
    {
        File.WriteAllText(_files.Key, _authority.Issue().Key);

        Should.Throw<InvalidDataException>(Create).Message.ShouldEndWith($"{_files.Key}: the key does not belong to the certificate");
    }

    [Fact]
    public async Task A_clock_outside_the_validity_of_the_certificate_is_a_failure()
    {
        var source = Create();
        using var looked = new SemaphoreSlim(0);
        using var stopping = new CancellationTokenSource();
        source.Looked = () => looked.Release();
        _time.SetUtcNow(new DateTimeOffset(source.Current.ValidFrom) - WatchedFiles.Period);
        var running = source.RunAsync(stopping.Token);

        var failure = _failures.Read().ShouldHaveSingleItem();
        failure.Message.ShouldStartWith($"node clock: it is behind the start of the agents' certificate, {source.Current.ValidFrom:u}");
        failure.Remedy.ShouldContain("NTP");

        await NextPeriodAsync();
        _failures.Read().ShouldBeEmpty();

        _time.AdjustTime(new DateTimeOffset(source.Current.ValidUntil));
        await NextPeriodAsync();
        _failures.Read().ShouldHaveSingleItem().Message.ShouldStartWith("node clock: it is past the end");
        await stopping.CancelAsync();

        async Task NextPeriodAsync()
        {
            _time.Advance(WatchedFiles.Period);
            await await Task.WhenAny(running, looked.WaitAsync(TestContext.Current.CancellationToken));
        }
    }

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    private CredentialsSource Create() => new(_files, _failures, _time, NullLogger<CredentialsSource>.Instance);
}
