namespace Peili.Fetching.Tests.Simulation;

/// <summary>Limits the thread pool to one worker while the tests run. The test runner needs more of them to exit.</summary>
public sealed class SingleWorker : IAsyncLifetime
{
    private const int MaxWorkersAfterwards = 64;

    public async ValueTask InitializeAsync()
    {
        ThreadPool.SetMinThreads(1, 1).ShouldBeTrue();
        do
        {
            ThreadPool.SetMaxThreads(1, 1).ShouldBeTrue();
            await Task.Delay(TimeSpan.FromMilliseconds(10));
        }
        while (!IsOnlyWorker());
    }

    public ValueTask DisposeAsync()
    {
        ThreadPool.SetMaxThreads(MaxWorkersAfterwards, MaxWorkersAfterwards).ShouldBeTrue();
        ThreadPool.SetMinThreads(Environment.ProcessorCount + 1, 1).ShouldBeTrue();
        return ValueTask.CompletedTask;
    }

    /// <summary>A surplus worker stops only after its current item. The pool reveals it only below its maximum.</summary>
    private static bool IsOnlyWorker()
    {
        ThreadPool.SetMaxThreads(2, 1).ShouldBeTrue();
        ThreadPool.GetAvailableThreads(out var idle, out _);
        ThreadPool.SetMaxThreads(1, 1).ShouldBeTrue();
        return idle == 1;
    }
}
