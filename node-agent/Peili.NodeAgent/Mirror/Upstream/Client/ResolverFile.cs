using Grpc.Core;
using Peili.Hosting;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// The node's /etc/hosts or /etc/resolv.conf. It is read through the pod's mount while that shows the node's file, and otherwise
/// through containerd. Thread-safe.
/// </summary>
/// <param name="podPath">The path of the mount.</param>
/// <param name="readState">Returns the state of the mount.</param>
/// <param name="readOnNode">Returns the node's text, or null if it has no such file.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ResolverFile(
    string podPath, Func<MountState> readState, Func<CancellationToken, Task<string?>> readOnNode, TimeProvider time, ILogger logger)
{
    /// <summary>The time between two reads through containerd that no pull needs, and after one that it has refused.</summary>
    public static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_textLifetime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private Task<ResolverText>? _text;
    private long _readAt;
    private long? _failedAt;
    private Task _linkCheck = Task.CompletedTask;
    private volatile bool _hasLinkMoved;

    /// <summary>
    /// True if the file is a link on many healthy nodes, and rarely gets another target. Pulls then do not wait for containerd, and the
    /// mount is compared with the node's file after them.
    /// </summary>
    public bool ChecksLinkLater { get; init; }

    /// <exception cref="IOException">The mount cannot be read.</exception>
    public Task<ResolverText> ReadAsync()
    {
        lock (_lock)
        {
            if (_text is null || (_text.IsCompleted && time.GetElapsedTime(_readAt) >= s_textLifetime))
            {
                _readAt = time.GetTimestamp();
                _text = ReadAgainAsync();
            }

            return _text;
        }
    }

    private async Task<ResolverText> ReadAgainAsync()
    {
        var state = _hasLinkMoved ? MountState.Detached : readState();
        if (state == MountState.Linked && ChecksLinkLater)
        {
            BeginLinkCheck();
            state = MountState.Live;
        }

        if (state != MountState.Live && await TryReadOnNodeAsync() is { } current)
        {
            return new ResolverText(current, MountState.Live);
        }

        return new ResolverText(ReadMount(), state);
    }

    private string ReadMount() => File.Exists(podPath) ? File.ReadAllText(podPath) : "";

    private void BeginLinkCheck()
    {
        if (_linkCheck.IsCompleted)
        {
            _linkCheck = CheckLinkAsync();
            _linkCheck.Detach("registry probes");
        }
    }

    private async Task CheckLinkAsync()
    {
        await Task.Delay(RecheckInterval, time);
        _hasLinkMoved = await TryReadOnNodeAsync() is { } current && current != ReadMount();
    }

    private async Task<string?> TryReadOnNodeAsync()
    {
        lock (_lock)
        {
            if (_failedAt is { } failedAt && time.GetElapsedTime(failedAt) < RecheckInterval)
            {
                return null;
            }
        }

        using var deadline = new CancellationTokenSource(s_timeout, time);
        try
        {
            // Go's resolver takes a missing file for an empty one.
            return await readOnNode(deadline.Token) ?? "";
        }
        catch (Exception exception) when (exception is RpcException or IOException or InvalidDataException or UnauthorizedAccessException
            or OperationCanceledException)
        {
            LogUnread(logger, podPath, exception.Message);
            lock (_lock)
            {
                _failedAt = time.GetTimestamp();
            }

            return null;
        }
    }

    [LoggerMessage(EventId = 529, Level = LogLevel.Debug, Message = "containerd cannot read the node's file behind {Path}: {Reason}")]
    private static partial void LogUnread(ILogger logger, string path, string reason);
}
