using System.Threading.Channels;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Keeps our host in certs.d while the agent runs: some systems wipe the folder, and new registries get folders of their own.</summary>
internal sealed class HostsKeeper(
    AgentOptions options, RegistryAccess access, RegistryPortTls tls, ImageStoreWatcher watcher, TimeProvider time,
    ILogger<HostsKeeper> logger)
{
    /// <summary>Cheap when nothing changed: the times of a few files are compared.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>A file can change and keep its time and length.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    /// <summary>The maximum time that the first write waits for containerd's version, which determines the form of the files.</summary>
    private static readonly TimeSpan VersionTimeout = TimeSpan.FromSeconds(15);

    private readonly long _started = time.GetTimestamp();
    private readonly TaskCompletionSource _firstWrite = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HostsDirectory _hosts = new(options.HostsDirectory!, options.StatePath);
    private readonly string _usualConfigFile = ConfigOf(options.Flavor, FlavorCatalog.BuiltIn);
    private readonly PlatformHosts _platform = new(options);
    private readonly SharedHosts _shared = new(new HostsDirectory(options.HostsDirectory!, options.StatePath), access.Secret, time);

    private readonly FormerDirectories _former = new(HostRoot.Own, options.HostsDirectory!, options.StatePath);
    private readonly RevertedHosts _reverted = new(options.StatePath);
    private readonly Channel<HostsRevision> _revisions =
        Channel.CreateBounded<HostsRevision>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly HostsLog _log = new(logger);
    private readonly Lock _writing = new();
    private volatile HostsState _state = new(HostsStep.Pending, null);

    /// <summary>What the last look was at, if all was as it should be.</summary>
    private ObservedHost? _settled;
    private ReleaseNumber? _release;
    private long _lookedAt;
    private HostsRevision? _revision;
    private bool _isSuspended;
    private bool _isWithdrawn;
    private volatile bool _isAside;
    private bool _isSteppingBack;
    private volatile bool _handsOver;
    private bool _ownsBackups;

    /// <summary>How containerd's hosts stand.</summary>
    public HostsState State => _state;

    /// <summary>True if <see cref="Withdraw"/> will restore the original files.</summary>
    public bool HandsOver => _handsOver;

    /// <summary>True between <see cref="StepAside"/> and <see cref="StepBack"/>, if the files do not name the agent.</summary>
    public bool IsAside => _isAside;

    /// <summary>Files of certs.d written since start.</summary>
    public long Written => _log.Written;

    /// <summary>The revision on disk, each time that the files were read or written.</summary>
    public ChannelReader<HostsRevision> Revisions => _revisions.Reader;

    /// <summary>Completes after the first write, also if it failed or the node is released.</summary>
    public Task WaitForFirstWriteAsync(CancellationToken cancellationToken) => _firstWrite.Task.WaitAsync(cancellationToken);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await _listening.Task.WaitAsync(cancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var periodic = KeepPeriodicallyAsync(ending.Token);
            await await Task.WhenAny(KeepWhenVersionIsKnownAsync(ending.Token), periodic);
            await periodic;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The job starts again. Meanwhile the agent is ready for its peers, as after any failed write.
            await ending.CancelAsync();
            _state = new HostsState(HostsStep.Failed, exception.Message);
            _firstWrite.TrySetResult();
            throw;
        }
    }

    /// <summary>Allows the first write. Before it, another process may own the registry port.</summary>
    public void SetListening() => _listening.TrySetResult();

    /// <summary>Removes the registry port from the hosts files until the next start, so that its next owner receives no pull.</summary>
    public void Withdraw()
    {
        lock (_writing)
        {
            _isWithdrawn = true;
            try
            {
                if (_platform.IsOnlyWriter || (options.Inspect && HostsDirectory.Recorded(options.StatePath) is null))
                {
                    return;
                }

                foreach (var change in _hosts.Withdraw(HostsTarget.AgentUrl(options.RegistryAddress), _shared.FindYielded()))
                {
                    _log.LogWithdrawal(change);
                }

                // Second, because only the withdrawal is sure to succeed on a full disk.
                if (_handsOver)
                {
                    _log.LogChanges(Restore());
                }
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
            {
                _log.LogNotWithdrawn(options.HostsDirectory!, exception.Message);
            }
        }
    }

    /// <summary>Removes the registry port from the hosts files until <see cref="StepBack"/>.</summary>
    /// <param name="except">The registries whose pulls must still come to the agent. Others that share a file with them do so too.</param>
    /// <exception cref="IOException">certs.d cannot be read.</exception>
    public void StepAside(IEnumerable<string> except)
    {
        lock (_writing)
        {
            // Only files that this agent has written, and will write again.
            if (_state.Step != HostsStep.Mirrored || _isSuspended || _isWithdrawn || _platform.IsOnlyWriter || options.Inspect)
            {
                return;
            }

            _isAside = true;
            var kept = except.Select(_hosts.FindFileOf).OfType<string>();
            foreach (var change in _hosts.Withdraw(HostsTarget.AgentUrl(options.RegistryAddress), [.. kept]))
            {
                _log.LogWithdrawal(change);
            }
        }
    }

    /// <summary>Undoes <see cref="StepAside"/>. After a failure, the next periodic write does.</summary>
    public void StepBack()
    {
        lock (_writing)
        {
            if (_isAside)
            {
                _isAside = false;
                _settled = null;
                _isSteppingBack = true;
                Keep();
                _isSteppingBack = false;
            }
        }
    }

    /// <summary>Has <see cref="Withdraw"/> restore the original files, because the node's next agent cannot go on with these.</summary>
    public void HandOver() => _handsOver = true;

    /// <summary>The node is to be mirrored: containerd's hosts are written now, and kept.</summary>
    /// <exception cref="IOException">The state path takes nothing.</exception>
    public void Acquire()
    {
        lock (_writing)
        {
            HostsTarget.SetReleased(options.StatePath, released: false);
            _handsOver = false;
            _settled = null;
            Keep();
        }
    }

    /// <summary>The node is to be left: containerd's hosts are put back now, and left alone until <see cref="Acquire"/>, also by the next start.</summary>
    /// <returns>Files that could not be put back, each with the reason.</returns>
    /// <exception cref="IOException">The state path takes nothing, or a file cannot be written.</exception>
    public IReadOnlyList<string> Release()
    {
        lock (_writing)
        {
            // First the mark: whatever ends this process now, nobody writes the hosts again.
            HostsTarget.SetReleased(options.StatePath, released: true);
            GrantFiles.DeleteAll(options.StatePath);
            _reverted.Clear();
            var changes = Restore();
            _state = new HostsState(HostsStep.Released, null);
            _log.LogReleased(options.HostsDirectory!);
            var left = changes.Where(change => change.Action == HostsAction.Left).Select(change => $"{change.Path}: {change.Remark}");
            var former = _former.FindUnrestored().Select(directory => $"{directory.Location}: {FormerDirectories.RemedyOf(directory)}");
            return [.. left, .. former, .. _platform.FindEntries(_release ?? ReleaseNumber.Newest)];
        }
    }

    /// <summary>
    /// Restores the original files and runs the control. If it reaches the registry they stay, otherwise ours are written again.
    /// </summary>
    /// <param name="revision">The revision with which a miss did not reach the registry.</param>
    /// <param name="control">Runs the same pull again.</param>
    /// <returns>The result of the control; unknown if the files have changed meanwhile.</returns>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public async Task<MissResult> RevertIfAsync(HostsRevision revision, Func<Task<MissResult>> control)
    {
        try
        {
            lock (_writing)
            {
                if (revision != _revision)
                {
                    return MissResult.Unknown;
                }

                _isSuspended = true;
                Restore();
            }

            var result = await control();
            if (result == MissResult.Reached)
            {
                _reverted.Save(revision);
            }

            return result;
        }
        finally
        {
            lock (_writing)
            {
                (_isSuspended, _settled) = (false, null);
                Keep();

                // The guard has just tested this revision. An immediate repeat would be a busy loop.
                if (_revision == revision)
                {
                    _revisions.Reader.TryRead(out _);
                }
            }
        }
    }

    private HostsSettings SettingsFor(HostsReading reading)
    {
        var agent = HostsTarget.Agent(options.RegistryAddress, access.Secret, tls.CertificateForHosts);
        var settings = HostsTarget.Settings(options.Hosts, options.Registries, agent, reading);
        return settings with { Author = HostsAuthor.Serve, PlatformAgent = _platform.Agent };
    }

    /// <summary>Undoes what agents wrote. With the settings of an inspection, the agent stays where `configure` put it.</summary>
    private IReadOnlyList<HostsChange> Restore(HostsSettings? inspection = null)
    {
        _revision = null;
        if (_shared.FindYielded().Count > 0)
        {
            return [new HostsChange(options.HostsDirectory!, HostsAction.Left, "another agent uses it, and restores it when it leaves")];
        }

        OwnBackups();
        _platform.ForgetReplacedFiles();
        return _hosts.Release(inspection ?? HostsTarget.Nothing(Read(HostRoot.Own, _release)));
    }

    /// <summary>An earlier agent may have had another <c>--hosts-dir</c>. Only once, so that two agents never take turns.</summary>
    private void OwnBackups()
    {
        if (!_ownsBackups)
        {
            HostsBackups.SwitchTo(options.HostsDirectory!, options.StatePath);
            _log.LogChanges(options.Inspect ? [] : _hosts.RestoreEmptied());
            _log.LogChanges(_former.Release(Read(HostRoot.Own, _release).Folders));
            foreach (var former in _former.FindUnrestored())
            {
                _log.LogSwitched(former.Location, FormerDirectories.RemedyOf(former));
            }
        }

        _ownsBackups = true;
    }

    private HostsState KeepReverted()
    {
        // `configure` may have written them again.
        if (HostsDirectory.Recorded(options.StatePath) is not null)
        {
            Restore();
        }

        if (_state.Step != HostsStep.Reverted)
        {
            _log.LogReverted(_reverted.Reason);
        }

        return new HostsState(HostsStep.Reverted, _reverted.Reason);
    }

    private async Task KeepWhenVersionIsKnownAsync(CancellationToken cancellationToken)
    {
        await watcher.WaitForVersionAsync(cancellationToken);
        Keep();
    }

    private async Task KeepPeriodicallyAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            Keep();
        }
    }

    private void Keep()
    {
        lock (_writing)
        {
            var state = TryKeep();
            if (state is { Step: HostsStep.Failed, Reason: { } reason } && reason != _state.Reason)
            {
                _log.LogFailed(options.HostsDirectory!, reason);
            }

            _state = state;
        }

        if (_state.Step != HostsStep.Pending)
        {
            _firstWrite.TrySetResult();
        }
    }

    /// <summary>
    /// Whether to wait for containerd's version. Without it, files would be written in a form for all releases, and then again.
    /// Nothing is pulled meanwhile, and files that this agent wrote earlier are kept.
    /// </summary>
    private bool IsWaitingForVersion => watcher.State.Version is null
        && (time.GetElapsedTime(_started) < VersionTimeout || HostsDirectory.Recorded(options.StatePath) is not null
        || _reverted.Exists);

    private static string ConfigOf(string? flavor, FlavorCatalog flavors) => (flavor is null ? null : flavors.Get(flavor).Paths.Config) ?? flavors.Unknown.Paths.Config!;

    private HostsReading Read(HostRoot host, ReleaseNumber? release) => HostsReading.Find(
        host, options.ContainerdConfig ?? DaemonStartup.Find(HostRoot.Own, options.ContainerdSocket)?.ConfigFile ?? _usualConfigFile, options.HostsDirectory!, release);

    private HostsState TryKeep()
    {
        try
        {
            if (HostsTarget.IsReleased(options.StatePath))
            {
                return new HostsState(HostsStep.Released, null);
            }

            if (_platform.IsOnlyWriter)
            {
                return options.Inspect ? InspectedHosts.Read(HostRoot.Own, options, _release) : _platform.State;
            }

            if (IsWaitingForVersion || _isSuspended || _isWithdrawn || _isAside)
            {
                return _state.Step == HostsStep.Released ? new HostsState(HostsStep.Pending, null) : _state;
            }

            // A containerd that restarts is still of the last known release.
            var release = ReleaseNumber.TryParse(watcher.State.Version?.Version, out var number) ? number : _release;
            if (_settled?.HasChanged() == false && release == _release && time.GetElapsedTime(_lookedAt) < Longest)
            {
                return _state;
            }

            _settled = null;
            _release = release;
            _lookedAt = time.GetTimestamp();
            if (_shared.FindYielded().Count > 0)
            {
                _revision = null;
                return HostsState.BlockedBy(SharedHosts.FindingOf(options.HostsDirectory!));
            }

            OwnBackups();
            _platform.ForgetReplacedFiles();
            if (options.Inspect && HostsDirectory.Recorded(options.StatePath) is not null)
            {
                _log.LogChanges(Restore(SettingsFor(Read(HostRoot.Own, release).On(options.Flavor))));
            }

            if (!options.Inspect)
            {
                _log.LogBootstrapRemovals(BootstrapEntries.Remove(options.HostsDirectory!));
            }

            return Update(release);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return new HostsState(HostsStep.Failed, TemporaryNames.RemoveFrom(exception.Message));
        }
    }

    private HostsState Update(ReleaseNumber? release)
    {
        var host = new ObservedHost();
        var reading = Read(host, release).On(options.Flavor);
        var settings = SettingsFor(reading);
        var edits = new HostsDirectory(options.HostsDirectory!, options.StatePath, host).Plan(settings);
        var readOnly = _platform.ManagesHosts ? null : ReadOnlyHosts.Find(options.HostsDirectory!, edits);
        if (options.Inspect)
        {
            // A mount can become writable without a change of any file.
            _settled = readOnly is null ? host : null;
            var link = edits.Link is null ? [] : new[] { $"link {edits.Link.Location}" };
            var inspected = InspectedHosts.Read(host, options, release);
            return inspected with { Pending = [.. edits.Files.Select(edit => $"write {edit.Path}"), .. link], Obstacle = readOnly };
        }

        if (readOnly is not null && ReadOnlyHosts.PreventsAll(edits))
        {
            return HostsState.BlockedBy(readOnly);
        }

        if (K0sHostsFolder.FindObstacle(host, options.HostsDirectory!, release) is { } obstacle)
        {
            _log.WarnOnce([obstacle]);
            return new HostsState(HostsStep.NotWritten, obstacle);
        }

        var revision = HostsRevision.Of(options.HostsDirectory!, settings, edits, HostsTarget.AgentUrl(options.RegistryAddress));
        if (revision is not null && _reverted.Contains(revision))
        {
            return KeepReverted();
        }

        _reverted.Clear();
        _log.WarnOnce(edits.Warnings);
        _log.LogChanges(_shared.Apply(edits), areCounted: !_isSteppingBack);
        if (!edits.IsEmpty && edits.Skipped.Count == 0)
        {
            _log.LogChanges(_hosts.DeleteUnusedAuthorities());
        }

        _log.LogSkippedOnce(edits.Skipped);
        _revision = revision;
        if (revision is not null)
        {
            _revisions.Writer.TryWrite(revision);
        }

        _settled = edits.IsEmpty ? host : null;
        if (_platform.FindFailure(edits) is { } failure)
        {
            return failure;
        }

        return new HostsState(HostsStep.Mirrored, edits.Skipped.Count == 0 ? null : string.Join("; ", edits.Skipped))
        {
            IsLinked = reading.IgnoredList is { } list && new ConfigPathLink(HostRoot.Own, list, options.HostsDirectory!).Exists,
        };
    }
}
