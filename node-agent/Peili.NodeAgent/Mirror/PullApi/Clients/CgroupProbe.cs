using System.Collections.Concurrent;
using Peili.Containerd.Cri;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>
/// Learns containerd's cgroup from one of its sockets: containerd pulls a random digest from the registry listener.
/// /proc has only the cgroup's path, which the agent's pod cannot open, and a pidfd has the ID only from Linux 6.13 on.
/// </summary>
internal sealed partial class CgroupProbe(AgentOptions options, PlatformEntries entries, TimeProvider time, ILogger<CgroupProbe> logger)
{
    private const string Repository = $"{ProbeLog.Prefix}cgroup";
    private const string PathPrefix = $"/v2/{Repository}/";
    private const string CriIsStarting = "server is not initialized yet";
    private const int MaxTries = 30;

    private static readonly TimeSpan s_startPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>containerd waits 30 s for an earlier mirror that drops packets, and asks it twice.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<CgroupRule>> _pulls = new(StringComparer.Ordinal);

    public static bool Owns(HttpRequest request) => request.Path.Value?.StartsWith(PathPrefix, StringComparison.Ordinal) == true;

    /// <summary>Answers with a miss, so that the pull ends by itself: a cancelled one can leave a lease behind.</summary>
    public Task HandleAsync(HttpContext http)
    {
        var path = http.Request.Path.Value!;
        if (_pulls.TryRemove(path[(path.LastIndexOf('/') + 1)..], out var result))
        {
            result.TrySetResult(ReadRule(http.Connection));
        }

        http.Response.StatusCode = StatusCodes.Status404NotFound;
        http.Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    /// <summary>Completes at containerd's first request, because later hosts may delay the end of the pull.</summary>
    public Task<CgroupRule> RunAsync()
    {
        var result = new TaskCompletionSource<CgroupRule>(TaskCreationOptions.RunContinuationsAsynchronously);
        PullAsync(result).Detach("cgroup probe");
        return result.Task;
    }

    private static bool IsStarting(string error) => error.Contains(CriIsStarting, StringComparison.Ordinal);

    private CgroupRule ReadRule(ConnectionInfo connection)
    {
        if (SocketCgroups.OfClient(connection) is not { } cgroup)
        {
            LogOpen("the kernel does not report the cgroup of a socket");
            return CgroupRule.Unknown;
        }

        var isSelective = cgroup != SocketCgroups.OfServer(connection);
        if (!isSelective)
        {
            LogOpen("containerd and the agent have the same cgroup, as all processes do with cgroup v1");
        }

        return new CgroupRule(IsPulling: true, cgroup, isSelective);
    }

    private async Task PullAsync(TaskCompletionSource<CgroupRule> result)
    {
        var marker = TestPull.CreateDigest();
        _pulls[marker] = result;
        try
        {
            // With the agent as the image's registry, no real registry is asked. But a server in _default takes the agent's place.
            var error = await PullWhenStartedAsync(HostsTarget.AgentUrl(options.RegistryAddress).Authority, marker);
            if (!result.Task.IsCompleted && !IsStarting(error) && entries.FindRegistry() is { } registry)
            {
                error = await PullWhenStartedAsync(registry, marker);
            }

            if (IsStarting(error))
            {
                result.TrySetResult(CgroupRule.Nobody);
            }
            else if (!result.Task.IsCompleted)
            {
                LogOpen($"a test pull did not reach the agent: {error}");
            }
        }
        finally
        {
            _pulls.TryRemove(marker, out _);
            result.TrySetResult(CgroupRule.Unknown);
        }
    }

    /// <summary>Returns the pull's error.</summary>
    private async Task<string> PullWhenStartedAsync(string registry, string marker)
    {
        var reference = $"{registry}/{Repository}@{marker}";
        using var timeout = new CancellationTokenSource(s_timeout, time);

        // A new client, because one that has seen containerd down backs off.
        using var cri = new CriClient(options.ContainerdSocket);
        for (var tries = 1; ; tries++)
        {
            var status = await TestPull.RunAsync(cri, reference, PullCredentials.None, timeout.Token);
            if (tries == MaxTries || !IsStarting(status.Detail))
            {
                return status.Detail;
            }

            await Task.Delay(s_startPoll, time, CancellationToken.None);
        }
    }

    [LoggerMessage(
        EventId = 137,
        Level = LogLevel.Warning,
        Message = "Cannot distinguish containerd from other processes, so they can pull without the registry secret: {Reason}")]
    private partial void LogOpen(string reason);
}
