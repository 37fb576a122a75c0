using System.Collections.Concurrent;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.Containerd.Hosts;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>
/// Has containerd send one HEAD request to an upstream host, through its own proxies, DNS, certificates and token flow.
/// </summary>
/// <remarks>
/// The agent pulls a marker digest by the CRI, from a <see cref="ProbeFolder"/> whose only host is the agent. It redirects containerd's
/// HEAD request to the real URL. If that fails, the pull's error has the cause. If it succeeds, containerd comes back for the content,
/// and the agent cancels the pull, or redirects that request too for a report. No content has the marker digest, so nothing can be stored.
/// </remarks>
internal sealed partial class ContainerdProbe(
    AgentOptions options,
    Common.Protocol.RegistryAccess access,
    RegistryPortTls tls,
    ContainerdClient containerd,
    IngestLookup findIngest,
    ILogger<ContainerdProbe> logger) : IContainerdProbe, IDisposable
{
    /// <summary>"peili-probe" in hexadecimal.</summary>
    private const string MarkerPrefix = "sha256:7065696c692d70726f6265";

    /// <summary>The repository of a probe that asks for the base of the API.</summary>
    private const string BaseRepository = "peili-probe";

    private const string CriNamespace = "k8s.io";

    private readonly ConcurrentDictionary<string, ProbePull> _pulls = new(StringComparer.Ordinal);
    private readonly Lazy<CriClient> _cri = new(() => new CriClient(options.ContainerdSocket));

    /// <summary>Deletes the folders that a killed agent left. To be called before the first probe.</summary>
    public void DeleteLeftovers()
    {
        try
        {
            if (options.HostsDirectory is { } directory)
            {
                ProbeFolder.DeleteAll(directory);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogNoFolder(options.HostsDirectory!, exception.Message);
        }
    }

    /// <summary>Returns true if a request on the registry listener belongs to a probe, also one that has ended.</summary>
    public static bool Owns(HttpRequest request) => request.Path.Value?.Contains(MarkerPrefix, StringComparison.Ordinal) == true;

    /// <summary>Answers a request that <see cref="Owns"/> accepts.</summary>
    public Task HandleAsync(HttpContext http)
    {
        var path = http.Request.Path.Value!;
        if (_pulls.TryGetValue(path[(path.LastIndexOf('/') + 1)..], out var pull))
        {
            return pull.HandleAsync(http);
        }

        http.Abort();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken)
    {
        if (options.ContainerdNamespace != CriNamespace || options.Inspect)
        {
            return null;
        }

        using var folder = TryCreateFolder(request.Host);

        // An agent that stops does not wait for its probes, so the folder goes at once.
        await using var stopping = cancellationToken.Register(() => folder?.Dispose());

        // Where certs.d is read-only, the probe takes the way of a real pull. containerd would forward the secret with the redirect.
        if (folder is null && (access.IsRequired || !request.Host.IsRegistry))
        {
            return null;
        }

        var marker = TestPull.CreateDigest(MarkerPrefix);
        var repository = request.Path is { } path ? request.Host.RepositoryOf(path) : BaseRepository;
        var host = request.IsPlainHttp ? request.Host : request.Host.AsSecured();
        var pull = new ProbePull(host.UrlOf(request.Path, request.Registry), onSent) { Purpose = request.Purpose };
        _pulls[marker] = pull;
        try
        {
            var reference = $"{folder?.Registry ?? request.Registry}/{repository}@{marker}";
            var answer = await PullAsync(reference, request.Credentials, marker, pull, cancellationToken);
            return answer is null ? null : answer with { IsTentative = IsTentative(request.Host, answer, hasFolder: folder is not null) };
        }
        finally
        {
            _pulls.TryRemove(marker, out _);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_cri.IsValueCreated)
        {
            _cri.Value.Dispose();
        }
    }

    /// <summary>
    /// After a redirect containerd drops credentials in headers, and does not fall back from HTTPS to HTTP. Without a folder it uses the
    /// settings of the agent's host, and the registry may have a CA in a file that the agent cannot see.
    /// </summary>
    private static bool IsTentative(UpstreamHost host, HostAnswer answer, bool hasFolder) => host.HasCredentials
        || (!hasFolder && (host.Settings.IsSecured || host.Settings.Headers.Count > 0))
        || (answer.Outcome == HostOutcome.TlsFailure && (!hasFolder || host.AsSecured() != host));

    private async Task<HostAnswer?> PullAsync(
        string reference, PullCredentials credentials, string marker, ProbePull pull, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var call = TestPull.RunAsync(_cri.Value, reference, credentials, ending.Token);
        await Task.WhenAny(call, pull.Resolved, WatchIngestAsync(marker, pull, ending.Token));
        await ending.CancelAsync();
        var status = await call;
        HostAnswer? answer;
        if (status.StatusCode == StatusCode.Cancelled && pull.Resolved.IsCompleted)
        {
            answer = await pull.Resolved;
        }
        else
        {
            cancellationToken.ThrowIfCancellationRequested();
            var error = credentials.Redact(status.Detail);
            answer = pull.WasRedirected ? pull.Judge(PullErrors.Classify(error, marker, pull.Url)) : null;
            LogError(pull.Url, error);
        }

        if (answer is { Outcome: HostOutcome.Found } || pull.Resolved.IsCompleted || pull.Purpose == ProbePurpose.Report)
        {
            AbortIngestAsync(marker).Detach("registry probes");
        }

        return answer;
    }

    /// <summary>
    /// From 2.1 on, containerd comes back only when one of its download slots is free, and their holders may be waiting for this probe.
    /// The ingest that it opens before shows the same success, with less detail about the media type.
    /// </summary>
    private async Task WatchIngestAsync(string marker, ProbePull pull, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(ProbeTiming.IngestPoll, cancellationToken);
                if (pull is { WasRedirected: true, Purpose: not ProbePurpose.Report } && FindWatchedIngest(marker) is { } ingest)
                {
                    // containerd names an ingest after the media type of the response. Plain text counts as a manifest too.
                    var kind = ingest.Split('-')[0];
                    if (pull.Purpose != ProbePurpose.Download && kind != "index")
                    {
                        await Task.Delay(ProbeTiming.Prompt / 2, cancellationToken);
                    }

                    pull.Accept(isManifest: kind is "manifest" or "index");
                    return;
                }
            }
        }
        catch (IOException exception)
        {
            // The pull itself still decides.
            LogError(pull.Url, exception.Message);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }

    /// <summary>Returns the name of a probe's ingest. containerd's API would read the files of all ingests for each call.</summary>
    private string? FindWatchedIngest(string marker) => Digest.TryParse(marker, out var digest) ? findIngest(digest)?.Name : null;

    private ProbeFolder? TryCreateFolder(UpstreamHost host)
    {
        if (options.HostsDirectory is not { } directory || HostsTarget.IsReleased(options.StatePath))
        {
            return null;
        }

        try
        {
            // containerd uses the entry's settings on both sides of the redirect, so it has to trust the agent and the registry.
            var url = HostsTarget.EntryUrl(options.RegistryAddress, tls.Certificate);
            var agent = new RegistryHost(url) { InlineCertificate = tls.Certificate };
            return ProbeFolder.Create(directory, agent.WithSettingsOf(host.Settings) with { Headers = host.ForwardedHeaders });
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogNoFolder(directory, exception.Message);
            return null;
        }
    }

    /// <summary>containerd opens an ingest before it asks for the content.</summary>
    private async Task AbortIngestAsync(string marker)
    {
        try
        {
            // An ingest without a length is not watched.
            if ((FindWatchedIngest(marker) ?? await containerd.FindIngestAsync(marker)) is { } ingest)
            {
                await containerd.AbortIngestAsync(ingest);
            }
        }
        catch (Exception exception) when (exception is RpcException or IOException or ObjectDisposedException)
        {
            LogIngestLeft(marker, exception.Message);
        }
    }

    [LoggerMessage(EventId = 503, Level = LogLevel.Debug, Message = "containerd's probe of {Url} ended: {Error}")]
    private partial void LogError(string url, string error);

    [LoggerMessage(EventId = 504, Level = LogLevel.Debug, Message = "Cannot use a folder for probes in {Directory}: {Reason}")]
    private partial void LogNoFolder(string directory, string reason);

    [LoggerMessage(EventId = 505, Level = LogLevel.Debug, Message = "The empty ingest of {Marker} is left to garbage collection: {Reason}")]
    private partial void LogIngestLeft(string marker, string reason);
}
