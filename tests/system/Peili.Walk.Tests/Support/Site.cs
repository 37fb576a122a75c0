using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;

namespace Peili.Walk.Tests.Support;

/// <summary>The surroundings of one walk: a registry, its certificate authority, a folder that ends with this process, and a log.</summary>
internal sealed class Site : IAsyncDisposable
{
    /// <summary>The deadline of every command and every wait.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly Lock _logging = new();

    private Site(Cluster cluster, string logFolder) => (Cluster, LogFolder) = (cluster, logFolder);

    public static string? WhyNot => Cluster.WhyNot();

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>A local cluster without nodes. It has the registry, and the network for machines.</summary>
    public Cluster Cluster { get; }

    public CertificateAuthority Authority { get; } = new();

    public string Folder => Cluster.Directory;

    /// <summary>The file with the certificate of <see cref="Authority"/>, which the nodes must trust.</summary>
    public string AuthorityFile => Path.Combine(Folder, "registry.crt");

    /// <summary>Stays after the walk. steps.txt has every command with its output.</summary>
    public string LogFolder { get; }

    public static async Task<Site> StartAsync(string name)
    {
        var logFolder = Checkout.PathOf("artifacts", "test-logs", $"walk-{name}");
        if (Directory.Exists(logFolder))
        {
            Directory.Delete(logFolder, recursive: true);
        }

        Directory.CreateDirectory(logFolder);
        var site = new Site(await Cluster.StartAsync(new ClusterOptions { Nodes = 0 }, Cancellation), logFolder);
        await File.WriteAllTextAsync(site.AuthorityFile, site.Authority.Pem, Cancellation);
        return site;
    }

    public Task SwitchRegistryOffAsync()
    {
        Log("The registry is off");
        return Cluster.Upstream.StopAsync();
    }

    public Task SwitchRegistryOnAsync()
    {
        Log("The registry is on");
        return Cluster.Upstream.StartAsync(Cancellation);
    }

    /// <summary>Runs a program of this machine within the deadline, without logging it.</summary>
    public static async Task<CommandResult> RunQuietlyAsync(string program, string[] arguments, CommandOptions? options = null)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(Deadline);
        try
        {
            return await Command.RunAsync(program, arguments, "", options ?? new CommandOptions(), deadline.Token);
        }
        catch (OperationCanceledException exception) when (!Cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"not within {Deadline}: {program} {string.Join(' ', arguments)}", exception);
        }
    }

    /// <summary>Runs a program of this machine within the deadline, and logs it.</summary>
    public async Task<CommandResult> RunAsync(string program, string[] arguments, CommandOptions? options = null)
    {
        Log($"$ {program} {string.Join(' ', arguments)}");
        var result = await RunQuietlyAsync(program, arguments, options);
        Log($"exit status {result.ExitCode}\n{result.Output}{result.Error}".TrimEnd());
        return result;
    }

    public void Log(string text)
    {
        lock (_logging)
        {
            File.AppendAllText(Path.Combine(LogFolder, "steps.txt"), $"[{Stopwatch.GetElapsedTime(_start):mm\\:ss}] {text}\n");
        }
    }

    public ValueTask DisposeAsync()
    {
        Authority.Dispose();
        return Cluster.DisposeAsync();
    }
}
