using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>
/// Virtual time for tests on real sockets. It advances only while every thread of this process and of the test's containerds sleeps.
/// Work, and the wait for a processor, take no time. So a busy machine makes a test slower, but no peer late.
/// Put the test's class into <see cref="OnIdleClock"/>.
/// </summary>
internal sealed class IdleClock : TimeProvider, IDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(5);

    private readonly FakeTimeProvider _time = new();
    private readonly int[] _processes;
    private readonly Thread _ticker;
    private volatile bool _isStopped;
    private volatile bool _followsMachine;

    public IdleClock(params IEnumerable<ContainerdProcess> containerds)
    {
        _processes = [Environment.ProcessId, .. containerds.Select(containerd => containerd.ProcessId)];
        _ticker = new Thread(Tick) { IsBackground = true };
        _ticker.Start();
    }

    // GetUtcNow stays the machine's: gRPC compares deadlines with that.
    public override long TimestampFrequency => _time.TimestampFrequency;

    public override long GetTimestamp() => _time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _time.CreateTimer(_ => ThreadPool.QueueUserWorkItem(callback.Invoke, state), null, dueTime, period);

    /// <summary>Makes it an agent's clock.</summary>
    public void Register(IServiceCollection services) => services.AddSingleton<TimeProvider>(this);

    /// <summary>Follows the machine's clock until a task ends. That suits a long wait in which nothing is judged by time.</summary>
    public async Task FollowMachineAsync(Task waiting)
    {
        _followsMachine = true;
        await waiting;
        _followsMachine = false;
    }

    public void Dispose()
    {
        _isStopped = true;
        _ticker.Join();
    }

    /// <summary>In proc_pid_stat(5), R is running or waiting for a processor, and D waiting for a disk.</summary>
    private static bool IsBusy(string thread)
    {
        try
        {
            var stat = File.ReadAllText($"{thread}/stat");
            return stat.Contains(") R ", StringComparison.Ordinal) || stat.Contains(") D ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // The thread has ended since it was listed.
            return false;
        }
    }

    private static string[] ListThreads(int process)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{process}/task");
        }
        catch (IOException)
        {
            // The test has ended its containerd.
            return [];
        }
    }

    private void Tick()
    {
        var self = $"/proc/{new DirectoryInfo("/proc/thread-self").LinkTarget}";
        while (!_isStopped)
        {
            var start = System.GetTimestamp();
            Thread.Sleep(s_step);
            if (_followsMachine)
            {
                _time.Advance(System.GetElapsedTime(start));
                continue;
            }

            // The threads are read one after the other, so work can pass unseen from one to another. The pool's counter shows that.
            var completed = ThreadPool.CompletedWorkItemCount;
            var isBusy = _processes.SelectMany(ListThreads).Any(thread => thread != self && IsBusy(thread));
            if (!isBusy && completed == ThreadPool.CompletedWorkItemCount)
            {
                _time.Advance(s_step);
            }
        }
    }
}
