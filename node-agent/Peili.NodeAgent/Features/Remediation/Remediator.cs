using System.Runtime.InteropServices;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Flavors;
using Peili.Terminal;
using Tmds.DBus.Protocol;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>Carries a plan out: writes, restarts, checks, and takes it back when that did not do. Says each step in a line.</summary>
/// <param name="host">The host.</param>
/// <param name="flavor">What kind of node it is.</param>
/// <param name="planner">Reads the configuration again afterwards.</param>
/// <param name="socketPath">The host's path of containerd's socket.</param>
/// <param name="service">The unit that containerd runs in; null when nobody knows.</param>
/// <param name="statePath">Where backups go.</param>
/// <param name="progress">Takes the lines, and what is waited for.</param>
internal sealed class Remediator(HostRoot host, Flavor flavor, Planner planner, string socketPath, string? service, string statePath, Progress progress)
{
    // A distribution's unit, such as k3s', starts much more than containerd.
    private static readonly TimeSpan RestartPatience = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan HealthPatience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PlatformPatience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>Does it. Once the first file is written it goes on to an end, success or the old state, whatever signals come; every wait has a bound.</summary>
    /// <exception cref="IOException">Nothing was changed: a file cannot be written, or systemd not be reached.</exception>
    public async Task<RemediationResult> RunAsync(Plan plan, CancellationToken cancellationToken)
    {
        using var systemd = flavor.Remediation.Units.Count > 0 ? await SystemdUnits.ConnectAsync(host, cancellationToken) : null;
        var unit = systemd is null ? null : await FindUnitAsync(systemd, cancellationToken);
        var wasWell = await DaemonHealth.WaitAsync(host.At(socketPath), TimeSpan.Zero, cancellationToken) is null;
        return await WatchAsync(wasWell, () => ApplyAsync(plan, systemd, unit, wasWell), cancellationToken);
    }

    /// <summary>Restarts containerd, for files that are right already.</summary>
    /// <exception cref="IOException">systemd cannot be reached.</exception>
    public async Task<RemediationResult> RestartAsync(CancellationToken cancellationToken)
    {
        using var systemd = await SystemdUnits.ConnectAsync(host, cancellationToken);
        var unit = await FindUnitAsync(systemd, cancellationToken);
        var wasWell = await DaemonHealth.WaitAsync(host.At(socketPath), TimeSpan.Zero, cancellationToken) is null;
        return await WatchAsync(wasWell, () => RestartOnlyAsync(systemd, unit), cancellationToken);
    }

    /// <summary>Writes the files, and restarts nothing. Returns false if they lack the wanted settings, and it has restored them.</summary>
    /// <exception cref="IOException">Nothing was changed: a file cannot be written.</exception>
    public bool Edit(Plan plan)
    {
        var files = Write(plan);
        if (Unfulfilled() is not { } problem)
        {
            return true;
        }

        files.Undo();
        progress.WriteLine($"failed, and restored the files: {problem}");
        return false;
    }

    private FileChanges Write(Plan plan)
    {
        var files = new FileChanges(host, statePath, plan.Edits) { NewFolder = plan.NewFolder };
        var backup = files.Apply(DateTimeOffset.UtcNow);
        foreach (var edit in plan.Edits)
        {
            progress.WriteLine(edit.Before is null ? $"created {edit.Path}" : $"edited {edit.Path}; backup: {backup}{edit.Path}");
        }

        if (plan.Edits.FirstOrDefault(edit => BootFiles.ReplacesHarmfulFile(flavor, edit)) is { } replaced)
        {
            progress.WriteLine($"reboot this node if it has booted with the former {replaced.Path}, which may have voided your settings");
        }

        if (plan.NewFolder is { } folder)
        {
            progress.WriteLine($"created {folder}");
        }

        return files;
    }

    /// <summary>Runs a change, and compares the containers. It ignores signals: kubelet sends one if this pod's sandbox is lost.</summary>
    private async Task<RemediationResult> WatchAsync(bool wasWell, Func<Task<bool>> change, CancellationToken cancellationToken)
    {
        var containers = await ContainerWatch.StartAsync(host.At(socketPath), wasWell, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();

        using var terminate = Ignore(PosixSignal.SIGTERM);
        using var interrupt = Ignore(PosixSignal.SIGINT);
        var isApplied = await change();
        return new RemediationResult(isApplied, await containers.FindLossAsync(progress));
    }

    /// <summary>Returns false if it has restored the old files.</summary>
    private async Task<bool> ApplyAsync(Plan plan, SystemdUnits? systemd, string? unit, bool wasWell)
    {
        var started = Started();
        var files = Write(plan);
        if (await TryAsync(systemd, unit, started) is not { } problem)
        {
            return true;
        }

        progress.WriteLine($"failed: {problem}");
        var isUntouched = systemd is null && Started() == started;
        started = Started();
        files.Undo();
        progress.WriteLine($"restored {string.Join(", ", plan.Edits.Select(edit => edit.Path))}");
        if (isUntouched)
        {
            progress.WriteLine($"containerd still runs with the previous configuration. {flavor.Title} no longer watches that directory, because it was re-created after {flavor.Title} started: restart {service ?? flavor.Title}, then try again");
            return false;
        }

        await RestoreServiceAsync(systemd, unit, started, wasWell);
        return false;
    }

    private async Task<bool> RestartOnlyAsync(SystemdUnits systemd, string unit)
    {
        if (await TryAsync(systemd, unit, Started()) is not { } problem)
        {
            return true;
        }

        progress.WriteLine($"failed: {problem}");
        return false;
    }

    private async Task<string> FindUnitAsync(SystemdUnits systemd, CancellationToken cancellationToken) =>
        await systemd.FindAsync(flavor.Remediation.Units, cancellationToken)
        ?? throw new IOException($"systemd has no unit {string.Join(" or ", flavor.Remediation.Units)}: nothing was changed. Make the edit that --dry-run prints, and restart containerd yourself");

    /// <summary>Restarts and checks; says what went wrong, null when nothing did.</summary>
    private async Task<string?> TryAsync(SystemdUnits? systemd, string? unit, DateTime started)
    {
        try
        {
            return await RestartAndWaitAsync(systemd, unit, started) ?? Unfulfilled();
        }
        catch (Exception exception) when (exception is IOException or TimeoutException or DBusErrorReplyException or InvalidDataException)
        {
            return exception.Message;
        }
    }

    private async Task<string?> RestartAndWaitAsync(SystemdUnits? systemd, string? unit, DateTime started)
    {
        if (systemd is null || unit is null)
        {
            progress.WriteLine($"{flavor.Title} restarts containerd by itself");
            progress.Say($"waiting up to {PlatformPatience.TotalSeconds:0} s for {flavor.Title} to restart containerd");
            if (!await WaitForRestartAsync(started))
            {
                return $"{flavor.Title} did not restart containerd within {PlatformPatience.TotalSeconds:0} s";
            }
        }
        else
        {
            progress.WriteLine($"restarting {unit}");
            progress.Say($"waiting up to {RestartPatience.TotalMinutes:0} min for systemd to restart {unit}");
            var result = await systemd.RestartAsync(unit, RestartPatience, CancellationToken.None);
            if (!SystemdUnits.IsSuccess(result))
            {
                return $"{unit} was not restarted (systemd says: {result}); it is {await systemd.GetActiveStateAsync(unit, CancellationToken.None)}";
            }
        }

        progress.Say($"waiting up to {HealthPatience.TotalSeconds:0} s for containerd and its CRI plugin");
        if (await DaemonHealth.WaitAsync(host.At(socketPath), HealthPatience, CancellationToken.None) is { } problem)
        {
            return problem;
        }

        progress.WriteLine("containerd is running, and its CRI plugin is loaded");
        return null;
    }

    private async Task<bool> WaitForRestartAsync(DateTime started)
    {
        var deadline = Environment.TickCount64 + (long)PlatformPatience.TotalMilliseconds;
        while (Started() == started && Environment.TickCount64 < deadline)
        {
            await Task.Delay(Period);
        }

        return Started() != started;
    }

    /// <summary>containerd makes its socket anew when it starts.</summary>
    private DateTime Started() => File.GetLastWriteTimeUtc(host.At(socketPath));

    private string? Unfulfilled()
    {
        try
        {
            return planner.Left() is { IsFulfilled: false } left ? $"the configuration still lacks {left}" : null;
        }
        catch (ConfigurationException exception)
        {
            return exception.Message;
        }
    }

    private async Task RestoreServiceAsync(SystemdUnits? systemd, string? unit, DateTime started, bool wasWell)
    {
        try
        {
            if (await RestartAndWaitAsync(systemd, unit, started) is { } problem)
            {
                progress.WriteLine(wasWell ? $"containerd does not start after the rollback: {problem}" : $"the earlier problem remains: {problem}");
            }
        }
        catch (Exception exception) when (exception is IOException or TimeoutException or DBusErrorReplyException or InvalidDataException)
        {
            progress.WriteLine($"containerd could not be restarted: {exception.Message}");
        }
    }

    private static PosixSignalRegistration Ignore(PosixSignal signal) => PosixSignalRegistration.Create(signal, context => context.Cancel = true);
}
