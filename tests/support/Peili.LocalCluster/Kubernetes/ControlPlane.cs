using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>
/// A Kubernetes API of a test's own: etcd and kube-apiserver on loopback, in a folder of their own. No controllers, no nodes. Both
/// processes end, and the folder goes, with the test process however that ends.
/// </summary>
public sealed class ControlPlane : IAsyncDisposable
{
    // The guard's standard input closes when the test process dies, whichever way; a line there restarts the API server.
    private const string Guard =
        """
        dir=$1 server=$2 etcd=$3; shift 3
        trap : HUP INT TERM # a signal to the whole process group ends the loop too
        "$etcd" </dev/null >"$dir/etcd.log" 2>&1 &
        etcd=$!
        start() { "$server" "$@" </dev/null >>"$dir/apiserver.log" 2>&1 & api=$!; }
        start "$@"
        while read -r _; do
          kill -KILL $api; wait $api 2>/dev/null
          start "$@"
          echo started
        done
        kill -KILL $api $etcd 2>/dev/null
        wait
        rm -rf "$dir"
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("peili-kube-").FullName;
    private readonly ControlPlaneFiles _files;
    private readonly KubernetesPrograms _programs;
    private Process? _guard;

    private ControlPlane(KubernetesPrograms programs) => (_files, _programs) = (new ControlPlaneFiles(_directory), programs);

    /// <summary>The administrator's kubeconfig, by client certificate.</summary>
    public string KubeConfig => _files.KubeConfig;

    /// <summary>The bearer token of another administrator.</summary>
    public string Token => _files.Token;

    /// <summary>Where the API server listens.</summary>
    public Uri Server { get; private set; } = new("https://127.0.0.1");

    /// <summary>The file of the authority that issued the server's certificate, PEM.</summary>
    public string CertificateAuthority => _files.CertificateAuthority;

    /// <summary>Connects to the API server as that administrator. It is this test's own, on loopback, so any certificate will do.</summary>
    public HttpClient CreateClient() => new(new SocketsHttpHandler
    {
        UseProxy = false,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(5), // before the server ends one
        SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
    })
    {
        BaseAddress = Server,
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", Token) },
    };

    /// <summary>Starts both and waits until the API server is ready.</summary>
    /// <exception cref="FileNotFoundException">This machine does not have them: <see cref="ControlPlanePrograms.WhyNot"/>.</exception>
    /// <exception cref="InvalidOperationException">It did not become ready; the message ends with what it logged.</exception>
    public static Task<ControlPlane> StartAsync(CancellationToken cancellationToken) => StartAsync(ControlPlanePrograms.Here, cancellationToken);

    /// <summary>The same, of the oldest release that is supported.</summary>
    /// <exception cref="FileNotFoundException">This machine does not have it: <see cref="ControlPlanePrograms.WhyNoOldest"/>.</exception>
    /// <exception cref="InvalidOperationException">It did not become ready; the message ends with what it logged.</exception>
    public static Task<ControlPlane> StartOldestAsync(CancellationToken cancellationToken) => StartAsync(KubernetesPrograms.Oldest, cancellationToken);

    /// <summary>Starts an API server whose admission plugins are configured by this AdmissionConfiguration file.</summary>
    public static Task<ControlPlane> StartWithAdmissionAsync(string configuration, CancellationToken cancellationToken) =>
        StartAsync(ControlPlanePrograms.Here, cancellationToken, $"--admission-control-config-file={configuration}");

    private static async Task<ControlPlane> StartAsync(
        KubernetesPrograms programs, CancellationToken cancellationToken, params string[] flags)
    {
        var controlPlane = new ControlPlane(programs);
        try
        {
            controlPlane.Run(flags);
            await controlPlane.WaitUntilReadyAsync(cancellationToken);
            return controlPlane;
        }
        catch
        {
            await controlPlane.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the API server, starts it anew at the same place, and waits until it is ready. What it stored stays.</summary>
    /// <exception cref="InvalidOperationException">It did not become ready; the message ends with what it logged.</exception>
    public async Task RestartApiServerAsync(CancellationToken cancellationToken)
    {
        await _guard!.StandardInput.WriteLineAsync();
        await _guard.StandardInput.FlushAsync(cancellationToken);
        await _guard.StandardOutput.ReadLineAsync(cancellationToken);
        await WaitUntilReadyAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _files.Dispose();
        if (_guard is null)
        {
            Directory.Delete(_directory, recursive: true);
            return;
        }

        _guard.StandardInput.Close();
        await _guard.WaitForExitAsync();
        _guard.Dispose();
    }

    private void Run(string[] flags)
    {
        var etcd = $"http://{FreePort.Find()}";
        Server = new Uri($"https://{FreePort.Find()}");
        _files.WriteKubeConfig(Server);
        var etcdVariables = ControlPlaneFlags.Etcd(_directory, etcd, $"http://{FreePort.Find()}");
        _guard = Command.Start(
            "/bin/sh",
            [
                "-c", Guard, "guard", _directory, Find("kube-apiserver"), Find("etcd"),
                .. ControlPlaneFlags.ApiServer(_files, etcd, IPAddress.Loopback, Server.Port),
                "--disable-admission-plugins=ServiceAccount", // there is nobody to make service accounts
                .. flags,
            ],
            new() { Environment = etcdVariables, InheritsError = true });
    }

    private async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        using var client = _files.CreateClient(Server);
        await Readiness.WaitForApiServerAsync(
            client, HasDied, () => $"{LastLines("etcd.log")}\n{LastLines("apiserver.log")}", cancellationToken);
    }

    // They log this, and end, when they cannot have a port or are told something they do not know.
    private bool HasDied() => $"{LastLines("etcd.log")}\n{LastLines("apiserver.log")}" is var lines
        && (lines.Contains("\nError: ", StringComparison.Ordinal) || lines.Contains("address already in use", StringComparison.Ordinal));

    private string LastLines(string log)
    {
        var path = _files.PathOf(log);
        return File.Exists(path) ? string.Join('\n', File.ReadLines(path).TakeLast(20)) : $"no {log}";
    }

    private string Find(string program) =>
        _programs.TryFind(program) ?? throw new FileNotFoundException(_programs.WhyNot(program));
}
