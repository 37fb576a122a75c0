using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Peili.NodeAgent.Registry;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// Checks on demand whether a registry answers, by asking the hosts that containerd asks for its images. A refusal (401, 403) and "not found" are answers.
/// 429 and 5xx are failures, but a failure for one image applies to that image only. A registry is down if the base of its API fails, or if it cannot be reached.
/// </summary>
internal sealed partial class UpstreamProbe(UpstreamRoutes routes, KnownRegistries known, UpstreamClient http, TimeProvider time, ILogger<UpstreamProbe> logger)
{
    private const int MaxRegistries = 256;

    /// <summary>Timeout of a host that answers other requests. It may be busy, and a cache first asks its own upstream.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Timeout of a host that answers nothing. A pull of an image in the cluster waits for it, and should take less than 5 s.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(3);

    /// <summary>Delay before a host that has not answered yet is also asked for the base of its API.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(1);

    /// <summary>How long a pull waits for a registry that was down.</summary>
    private static readonly TimeSpan DownPatience = TimeSpan.FromSeconds(1);

    /// <summary>How long a registry that answered counts as up, except for a request for one image.</summary>
    private static readonly TimeSpan UpCounts = TimeSpan.FromSeconds(5);

    /// <summary>How long a registry that timed out counts as silent.</summary>
    private static readonly TimeSpan SilenceCounts = TimeSpan.FromMinutes(5);

    /// <summary>How long a result is valid for a transfer, which cannot wait for a new one.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(30);

    /// <summary>Age at which a transfer has the result refreshed in the background.</summary>
    private static readonly TimeSpan Refreshed = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, UpstreamState> _registries = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the cached state for a transfer, which cannot wait: true if the registry answered recently. Refreshes an old state in the background.</summary>
    public bool IsUp(string registry)
    {
        var state = StateOf(registry);
        var last = state.Last;
        var age = AgeOf(last);
        if (age > Refreshed && state.TryBeginRefresh())
        {
            Refresh(registry);
        }

        return last is { IsUp: true } && age <= Remembered;
    }

    /// <summary>Returns true if a recent probe of a registry failed. One that nobody has asked is neither up nor down.</summary>
    public bool IsDown(string registry) => StateOf(registry).Last is { IsUp: false } last && AgeOf(last) <= Remembered;

    /// <summary>Probes a registry in the background, so that the next pull finds out whether it is silent.</summary>
    public void Look(string registry) => _ = IsUpAsync(registry, null, CancellationToken.None);

    /// <summary>Returns true if a registry may be down. A probe is then under way.</summary>
    public bool MayBeDown(string registry) => !IsUp(registry) && known.Contains(registry);

    /// <summary>Returns true if the last probe of a registry timed out.</summary>
    public bool IsSilent(string registry) => StateOf(registry).Last is { IsSilent: true } last && AgeOf(last) <= SilenceCounts;

    /// <summary>Checks whether a registry answers. False if containerd asks only the agent for its images.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="path">The manifest to ask for; null for the base of the API.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the probe.</param>
    public async Task<bool> IsUpAsync(string registry, RegistryPath? path, CancellationToken cancellationToken)
    {
        var state = StateOf(registry);
        var last = state.Last;
        var age = AgeOf(last);
        var isDown = last is { IsUp: false } && (path is null || last.IsUnreachable);
        if (isDown ? age <= UpstreamState.ResultLifetime : path is null && age <= UpCounts)
        {
            return !isDown;
        }

        Task<UpstreamAnswer>? general = null;
        var isGeneralPending = path is not null && state.TryFindPending(string.Empty, out general);
        var probe = state.ProbeAsync(path?.ToString() ?? string.Empty, () => ProbeAsync(registry, path, state));
        probe = isGeneralPending ? FirstAsync(probe, general!) : probe;
        try
        {
            return (await (isDown && age <= SilenceCounts ? probe.WaitAsync(DownPatience, time, cancellationToken) : probe.WaitAsync(cancellationToken))).IsUp;
        }
        catch (TimeoutException)
        {
            state.RenewIfDown();
            return false;
        }
    }

    /// <summary>Waits for a probe, or for the pending one of the whole registry if that finds it unreachable first.</summary>
    private static async Task<UpstreamAnswer> FirstAsync(Task<UpstreamAnswer> probe, Task<UpstreamAnswer> general) =>
        await Task.WhenAny(probe, general) == general && await general is { IsUnreachable: true } unreachable ? unreachable : await probe;

    private TimeSpan AgeOf(UpstreamAnswer? answer) => answer is null ? TimeSpan.MaxValue : time.GetElapsedTime(answer.At);

    /// <summary>Runs on another thread, because <see cref="KnownRegistries"/> reads folders.</summary>
    private void Refresh(string registry) => _ = Task.Run(() =>
    {
        if (known.Contains(registry))
        {
            Look(registry);
        }
    });

    private UpstreamState StateOf(string registry)
    {
        if (_registries.TryGetValue(registry, out var state))
        {
            return state;
        }

        if (_registries.Count >= MaxRegistries)
        {
            // Only a cache: the next pull probes again.
            _registries.Clear();
        }

        return _registries.GetOrAdd(registry, static (_, time) => new UpstreamState(time), time);
    }

    private async Task<UpstreamAnswer> ProbeAsync(string registry, RegistryPath? path, UpstreamState state)
    {
        var hosts = routes.Of(registry);
        if (hosts.Count == 0)
        {
            return new UpstreamAnswer(time.GetTimestamp(), IsUp: false);
        }

        Task<UpstreamFault?>[] requests = [.. hosts.Select(host => AskAsync(host, registry, path))];
        if (await IsAnyUpAsync(requests))
        {
            var up = new UpstreamAnswer(time.GetTimestamp(), IsUp: true);
            if (state.Replace(up) is { IsUp: false })
            {
                LogUp(registry);
            }

            return up;
        }

        var faults = (await Task.WhenAll(requests)).OfType<UpstreamFault>().ToArray();
        var reason = string.Join("; ", faults.Select(fault => fault.Reason));
        var down = new UpstreamAnswer(time.GetTimestamp(), IsUp: false, IsUnreachable: faults.All(fault => fault.IsUnreachable), IsSilent: faults.Any(fault => fault.IsSilence));
        if (path is not null && !down.IsUnreachable)
        {
            state.ClearIfUp();
            LogFailure(registry, path, reason);
        }
        else if (state.Replace(down) is not { IsUp: false })
        {
            LogDown(registry, reason);
        }

        return down;
    }

    /// <summary>Returns true at the first host that answers. 404 counts only from the last host, usually the registry itself: a mirror need not have every image.</summary>
    private static async Task<bool> IsAnyUpAsync(Task<UpstreamFault?>[] requests)
    {
        await foreach (var request in Task.WhenEach(requests))
        {
            if (await request is not { } fault || (fault.IsMissing && request == requests[^1]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Asks one host; null if it answers. A slow host gets more time if the base of its API answers.</summary>
    private async Task<UpstreamFault?> AskAsync(UpstreamHost host, string registry, RegistryPath? path)
    {
        using var silence = new CancellationTokenSource(Silence, time);
        if (path is null)
        {
            return await AskAsync(host, registry, null, silence.Token);
        }

        using var bound = new CancellationTokenSource(Timeout, time);
        var answer = AskAsync(host, registry, path, bound.Token);
        if (await Task.WhenAny(answer, Task.Delay(Slow, time, silence.Token)) != answer)
        {
            var life = AskAsync(host, registry, null, silence.Token);
            if (await Task.WhenAny(answer, life) == life && await life is { } fault)
            {
                await bound.CancelAsync();
                return await answer is null or { IsMissing: true } ? await answer : fault;
            }
        }

        await silence.CancelAsync();
        return await answer;
    }

    private async Task<UpstreamFault?> AskAsync(UpstreamHost host, string registry, RegistryPath? path, CancellationToken cancellationToken)
    {
        try
        {
            using var request = path is null
                ? new HttpRequestMessage(HttpMethod.Get, new Uri($"{host.Url}/"))
                : UpstreamHost.Question(new Uri(host.UrlOf(path, registry)));
            using var response = await http.SendAsync(request, cancellationToken);
            var status = (int)response.StatusCode;
            var isMissing = status == (int)HttpStatusCode.NotFound && path is not null;
            return isMissing || status is 429 or >= 500 ? new UpstreamFault(string.Create(CultureInfo.InvariantCulture, $"{host.Url}: {status}"), IsMissing: isMissing) : null;
        }
        catch (HttpRequestException exception) when (IsRefusedByTls(exception))
        {
            // The host is up. containerd may have the client certificate that is missing here.
            return null;
        }
        catch (UriFormatException)
        {
            // containerd reports what is wrong with the URL.
            return null;
        }
        catch (OperationCanceledException)
        {
            // One image that times out does not make the host silent.
            return new UpstreamFault($"{host.Url}: timeout", IsUnreachable: path is null, IsSilence: path is null);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or InvalidOperationException)
        {
            var isUnreachable = exception is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.ProxyTunnelError };
            return new UpstreamFault($"{host.Url}: {exception.InnerException?.Message ?? exception.Message}", isUnreachable);
        }
    }

    /// <summary>With TLS 1.3 a server rejects a missing client certificate only after the handshake.</summary>
    private static bool IsRefusedByTls(HttpRequestException exception)
    {
        for (Exception? cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } or CryptographicException)
            {
                return true;
            }
        }

        return false;
    }

    [LoggerMessage(EventId = 500, Level = LogLevel.Warning, Message = "Registry {Registry} does not respond. The cluster serves the images that it stores until it does: {Reason}")]
    private partial void LogDown(string registry, string reason);

    [LoggerMessage(EventId = 501, Level = LogLevel.Information, Message = "Registry {Registry} responds again")]
    private partial void LogUp(string registry);

    [LoggerMessage(EventId = 502, Level = LogLevel.Information, Message = "Registry {Registry} fails for {Path}. The cluster serves the image if it stores it: {Reason}")]
    private partial void LogFailure(string registry, RegistryPath path, string reason);
}
