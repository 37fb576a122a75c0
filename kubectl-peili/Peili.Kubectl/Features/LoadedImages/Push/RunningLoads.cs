using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>The loads that pushes have begun, at most one for each name. A client that repeats its request joins its load.</summary>
/// <param name="writeLine">Tells the user why a load goes on or ends.</param>
/// <param name="stopping">Ends all loads.</param>
internal sealed class RunningLoads(Action<string> writeLine, CancellationToken stopping) : IAsyncDisposable
{
    private const string SlowLinkAdvice = "Some clients wait only 30 s. On a slow link, use kubectl peili load IMAGE, which has no limit";

    private readonly Lock _lock = new();
    private readonly List<Load> _loads = [];

    /// <summary>Waits for a load. That of a tag outlives its client. That of a digest is a part of an index that will not come.</summary>
    /// <exception cref="LoadException">A later push of the name has replaced this one.</exception>
    public async Task RunAsync(ImageReference name, Digest digest, Func<CancellationToken, Task> run, CancellationToken clientGone)
    {
        var load = Join(name, digest, run);
        try
        {
            await load.Task.WaitAsync(clientGone);
        }
        catch (OperationCanceledException) when (!clientGone.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            throw new LoadException($"{name} was pushed again meanwhile");
        }
        finally
        {
            Leave(load);
        }
    }

    /// <summary>Returns true if a load of this name has begun, and has neither ended nor been replaced.</summary>
    public bool Contains(ImageReference name)
    {
        lock (_lock)
        {
            return Find(name) is not null;
        }
    }

    /// <summary>Waits until the loads have withdrawn their uploads. Their requests report their errors.</summary>
    public async ValueTask DisposeAsync()
    {
        Task running;
        lock (_lock)
        {
            running = Task.WhenAll(_loads.Select(load => load.Task));
        }

        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Load? Find(ImageReference name) => _loads.Find(load => load.Name == name && !load.Cancellation.IsCancellationRequested);

    private Load Join(ImageReference name, Digest digest, Func<CancellationToken, Task> run)
    {
        lock (_lock)
        {
            var load = Find(name);
            if (load?.Digest != digest)
            {
                _ = load?.Cancellation.CancelAsync();
                var started = new Load(name, digest, CancellationTokenSource.CreateLinkedTokenSource(stopping));
                started.Task = Task.Run(() => RunToEndAsync(started, run), CancellationToken.None);
                _loads.Add(started);
                load = started;
            }

            load.Clients++;
            return load;
        }
    }

    private async Task RunToEndAsync(Load load, Func<CancellationToken, Task> run)
    {
        try
        {
            await run(load.Cancellation.Token);
        }
        catch (Exception failure) when (load.Clients == 0 && LoadReport.IsExpected(failure))
        {
            writeLine($"a push to {load.Name} failed after its client had left: {failure.Message}");
            throw;
        }
        finally
        {
            lock (_lock)
            {
                _loads.Remove(load);
            }

            load.Cancellation.Dispose();
        }
    }

    private void Leave(Load load)
    {
        lock (_lock)
        {
            load.Clients--;
            if (load.Clients > 0 || !_loads.Contains(load) || load.Cancellation.IsCancellationRequested)
            {
                return;
            }

            var isPart = load.Name.Digest is not null;
            writeLine($"{load.Name}: the client has stopped waiting, {(isPart ? "so it is not loaded" : "and the upload goes on")}. "
                + SlowLinkAdvice);
            if (isPart)
            {
                _ = load.Cancellation.CancelAsync();
            }
        }
    }

    private sealed class Load(ImageReference name, Digest digest, CancellationTokenSource cancellation)
    {
        public ImageReference Name => name;

        public Digest Digest => digest;

        public CancellationTokenSource Cancellation => cancellation;

        public Task Task { get; set; } = Task.CompletedTask;

        public int Clients { get; set; }
    }
}
