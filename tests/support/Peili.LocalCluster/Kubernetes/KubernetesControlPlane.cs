using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>
/// etcd, kube-apiserver, kube-controller-manager and kube-scheduler on a machine of their own. Nodes reach the API server by the machine's
/// address, this process and programs on this machine through a port of the loopback.
/// </summary>
internal sealed class KubernetesControlPlane : IAsyncDisposable
{
    private const int Number = 254; // nodes count from below
    private const int Port = 6443;
    private const int MaxApiServerStarts = 4;
    private const string Etcd = "http://127.0.0.1:2379";

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PortForward _forward;
    private readonly ConcurrentDictionary<string, MachineProcess> _processes = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Task> _controllers = [];

    private KubernetesControlPlane(Machine machine, string directory)
    {
        Machine = machine;
        _forward = new PortForward(machine, new IPEndPoint(machine.Address, Port));
        Server = new Uri($"https://{machine.Address}:{Port}");
        Files = new ControlPlaneFiles(directory, machine.Address);
        var here = new Uri(string.Create(CultureInfo.InvariantCulture, $"https://127.0.0.1:{_forward.EndPoint.Port}"));
        Files.WriteKubeConfig(here);
        Client = Files.CreateClient(here);
    }

    /// <summary>Kubernetes' programs, and nothing else, ask no proxy for machines of the cluster.</summary>
    internal static IReadOnlyDictionary<string, string> Environment { get; } =
        new Dictionary<string, string>(StringComparer.Ordinal) { ["NO_PROXY"] = "*", ["no_proxy"] = "*" };

    internal Machine Machine { get; }

    internal ControlPlaneFiles Files { get; }

    /// <summary>The admission plugins of the next start of the API server, besides the default ones.</summary>
    internal List<string> AdmissionPlugins { get; } = ["NodeRestriction"];

    /// <summary>The API server as machines of the cluster reach it.</summary>
    internal Uri Server { get; }

    /// <summary>The administrator's, from here.</summary>
    internal HttpClient Client { get; }

    /// <summary>What each of them wrote last.</summary>
    internal string Logs => string.Join('\n', _processes.Select(process => $"--- {process.Key}\n{process.Value.Error}"));

    /// <summary>What each of them uses, by name.</summary>
    internal IEnumerable<(string Name, ProcessUsage Usage)> ReadUsage() => _processes.Select(process => (process.Key, process.Value.ReadUsage()));

    /// <summary>Ends when everything was started for the first time.</summary>
    internal Task Started => _started.Task;

    /// <summary>Makes the machine and the files; nothing runs yet.</summary>
    internal static async Task<KubernetesControlPlane> CreateAsync(Cluster machines, CancellationToken cancellationToken)
    {
        var machine = await machines.StartMachineAsync("control-plane", Number, cancellationToken);
        return new KubernetesControlPlane(machine, Directory.CreateDirectory(Path.Combine(machines.Directory, machine.Name)).FullName);
    }

    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync("etcd", [], ControlPlaneFlags.Etcd(Files.PathOf(""), Etcd, "http://127.0.0.1:2380"), cancellationToken);
            await StartApiServerAsync(cancellationToken);
            await StartControllersAsync(cancellationToken);
            _started.SetResult();
        }
        catch (Exception exception)
        {
            _started.SetException(exception);
            throw;
        }
    }

    internal async Task StartApiServerAsync(CancellationToken cancellationToken)
    {
        if (_processes.ContainsKey("kube-apiserver"))
        {
            return;
        }

        // The server ends itself if its start-up hooks get too little CPU. Kubelet, whose static pod it is elsewhere, starts it again.
        for (var start = 1; ; start++)
        {
            var process = await RunApiServerAsync(cancellationToken);
            try
            {
                await Readiness.WaitForApiServerAsync(Client, () => process.Exited.IsCompleted, () => Describe(process), cancellationToken);
                return;
            }
            catch (InvalidOperationException) when (process.Exited.IsCompleted && start < MaxApiServerStarts)
            {
                await Console.Error.WriteLineAsync(
                    $"kube-apiserver ended during its start, and is started again: {Describe(process)}",
                    cancellationToken);
                await StopApiServerAsync();
            }
        }

        // The cause stands at the end of the log, and a summary shows only the beginning of a message.
        static string Describe(MachineProcess process) => string.Join('\n', process.Error.Lines.TakeLast(40).Reverse());
    }

    internal async Task StopApiServerAsync()
    {
        if (_processes.TryRemove("kube-apiserver", out var process))
        {
            await process.DisposeAsync();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _forward.DisposeAsync();
        await _ending.CancelAsync();
        await Task.WhenAll(_controllers);
        _ending.Dispose();
        foreach (var process in _processes.Values)
        {
            await process.DisposeAsync();
        }

        await Machine.DisposeAsync();
        Files.Dispose();
    }

    private Task<MachineProcess> RunApiServerAsync(CancellationToken cancellationToken)
    {
        var administrator = Files.PathOf("admin");
        return RunAsync(
            "kube-apiserver",
            [
                .. ControlPlaneFlags.ApiServer(Files, Etcd, Machine.Address, Port),
                $"--enable-admission-plugins={string.Join(',', AdmissionPlugins)}",
                $"--feature-gates={string.Join(',', ClusterPrograms.Release.EarlyFeatures.Select(feature => $"{feature}=true"))}",
                $"--kubelet-client-certificate={administrator}.crt",
                $"--kubelet-client-key={administrator}.key",
                "--kubelet-preferred-address-types=InternalIP",
            ],
            Environment,
            cancellationToken);
    }

    private async Task StartControllersAsync(CancellationToken cancellationToken)
    {
        await StartControllerAsync(
            "kube-controller-manager",
            [
                $"--kubeconfig={Files.Admit("controller-manager", "CN=system:kube-controller-manager", Server)}",
                $"--service-account-private-key-file={Files.PathOf("service-accounts.key")}",
                $"--root-ca-file={Files.CertificateAuthority}",
                "--use-service-account-credentials",
                "--leader-elect=false",
                $"--cert-dir={Files.PathOf("controller-manager")}",
                $"--flex-volume-plugin-dir={Files.PathOf("plugins")}",
            ],
            cancellationToken);
        await StartControllerAsync(
            "kube-scheduler",
            [
                $"--kubeconfig={Files.Admit("scheduler", "CN=system:kube-scheduler", Server)}",
                "--leader-elect=false",
                $"--cert-dir={Files.PathOf("scheduler")}",
            ],
            cancellationToken);
    }

    private async Task StartControllerAsync(string program, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        await RunAsync(program, arguments, Environment, cancellationToken);
        _controllers.Add(KeepRunningAsync(program, arguments));
    }

    // Controllers end when the API server is away while they start. Kubelet, whose static pods they are elsewhere, starts them again.
    private async Task KeepRunningAsync(string program, IReadOnlyList<string> arguments)
    {
        try
        {
            while (true)
            {
                var ended = _processes[program];
                await ended.Exited.WaitAsync(_ending.Token);
                await Task.Delay(TimeSpan.FromSeconds(1), _ending.Token);
                await RunAsync(program, arguments, Environment, _ending.Token);
                await ended.DisposeAsync();
            }
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
            // The control plane is being taken down.
        }
    }

    private async Task<MachineProcess> RunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string> environment, CancellationToken cancellationToken) =>
        _processes[program] = await Machine.StartProcessAsync(
            ClusterPrograms.Find(program), arguments, environment, cancellationToken: cancellationToken);
}
