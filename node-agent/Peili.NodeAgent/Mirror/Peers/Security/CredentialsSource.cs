using System.Security.Cryptography;
using Peili.AgentApi.Security;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Peers.Security;

/// <summary>
/// The credentials of <c>--tls-ca</c>, <c>--tls-cert</c> and <c>--tls-key</c>, read anew when the files change.
/// </summary>
internal sealed partial class CredentialsSource
{
    private const string ClockJob = "node clock";

    private readonly string[] _paths;
    private readonly FailureTable _failures;
    private readonly TimeProvider _time;
    private readonly ILogger<CredentialsSource> _logger;
    private volatile PeerCredentials _current;
    private string _fingerprint;

    /// <summary>Reads the files for the first time.</summary>
    /// <exception cref="InvalidDataException">They do not make credentials; the message names them.</exception>
    /// <exception cref="IOException">One cannot be read.</exception>
    public CredentialsSource(TlsFiles files, FailureTable failures, TimeProvider time, ILogger<CredentialsSource> logger)
    {
        _paths = [files.Authorities, files.Certificate, files.Key];
        _failures = failures;
        _time = time;
        _logger = logger;
        var texts = WatchedFiles.Read(_paths);
        _fingerprint = WatchedFiles.Fingerprint(texts);
        try
        {
            _current = PeerCredentials.Parse(texts[0], texts[1], texts[2]);
        }
        catch (CryptographicException exception)
        {
            throw new InvalidDataException($"--tls-ca {_paths[0]}, --tls-cert {_paths[1]}, --tls-key {_paths[2]}: {exception.Message}", exception);
        }
    }

    /// <summary>Done every few seconds, after the files were looked at.</summary>
    public Action? Looked { get; set; }

    /// <summary>What counts for a handshake that begins now.</summary>
    public PeerCredentials Current => _current;

    /// <summary>Follows the files until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        CheckClock();
        using var timer = new PeriodicTimer(WatchedFiles.Period, _time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            Follow();
            CheckClock();
            Looked?.Invoke();
        }
    }

    /// <summary>Agents share their certificate, so one that finds its own invalid rejects all peers.</summary>
    private void CheckClock()
    {
        var credentials = _current;
        var now = _time.GetUtcNow().UtcDateTime;
        if (now < credentials.ValidFrom)
        {
            var cause = $"it is behind the start of the agents' certificate, {credentials.ValidFrom:u}, so this node shares no images";
            _failures.Record(new Failure(ClockJob, "", cause, "Set the node's clock, as by NTP."));
        }
        else if (now > credentials.ValidUntil)
        {
            var cause = $"it is past the end of the agents' certificate, {credentials.ValidUntil:u}, so this node shares no images";
            _failures.Record(new Failure(ClockJob, "", cause, "Set the node's clock, as by NTP. If it is right, renew the certificate."));
        }
        else
        {
            _failures.Clear(ClockJob);
        }
    }

    private void Follow()
    {
        try
        {
            var texts = WatchedFiles.Read(_paths);
            var fingerprint = WatchedFiles.Fingerprint(texts);
            if (fingerprint == _fingerprint)
            {
                return;
            }

            _fingerprint = fingerprint;
            _current = PeerCredentials.Parse(texts[0], texts[1], texts[2]);
            LogLoaded(Current.ValidUntil);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // Half of a rotation may be written: the files are looked at again in a moment, and what is loaded goes on.
            LogKept(exception.Message);
        }
    }

    [LoggerMessage(EventId = 600, Level = LogLevel.Information, Message = "Loaded a new certificate, valid until {Until:u}")]
    private partial void LogLoaded(DateTime until);

    [LoggerMessage(EventId = 601, Level = LogLevel.Warning, Message = "Could not load the new TLS files, keeping the current certificate: {Reason}")]
    private partial void LogKept(string reason);
}
