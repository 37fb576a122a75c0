using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Bench.LoadedImages;

/// <summary>Sends a file through kubectl port-forward to a socket on a node, which discards it.</summary>
internal static class BareUpload
{
    private const int BlockSize = 256 * 1024;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the seconds from the start of kubectl to the arrival of the last byte.</summary>
    public static async Task<double> MeasureAsync(
        KubernetesCluster cluster, string kubeConfig, string path, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_timeout);
        var node = cluster.Nodes[0];
        string[] query =
            ["get", "pods", "-A", "-l", "app.kubernetes.io/name=peili-agent", $"--field-selector=spec.nodeName={node.Name}", "-o", "name"];
        var pod = (await cluster.KubectlAsync(query, deadline.Token)).OutputOrThrow("kubectl get").Trim();

        // The agent's pod has the node's network.
        using var listener = node.Machine.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        var start = Stopwatch.GetTimestamp();
        using var kubectl = Command.Start(
            "kubectl",
            [$"--kubeconfig={kubeConfig}", "-n", "peili-system", "port-forward", "--address=127.0.0.1", pod, $":{port}"]);
        try
        {
            var announcement = await kubectl.StandardOutput.ReadLineAsync(deadline.Token)
                ?? throw new IOException("kubectl port-forward ended");
            using var client = new TcpClient();
            await client.ConnectAsync(
                IPAddress.Loopback, int.Parse(announcement.Split(':', ' ')[3], CultureInfo.InvariantCulture), deadline.Token);
            await using var file = File.OpenRead(path);
            await Task.WhenAll(
                DiscardAsync(listener, file.Length, deadline.Token), file.CopyToAsync(client.GetStream(), BlockSize, deadline.Token));
            return Stopwatch.GetElapsedTime(start).TotalSeconds;
        }
        finally
        {
            kubectl.Kill(entireProcessTree: true);
        }
    }

    private static async Task DiscardAsync(Socket listener, long length, CancellationToken cancellationToken)
    {
        using var socket = await listener.AcceptAsync(cancellationToken);
        var block = new byte[BlockSize];
        while (length > 0)
        {
            var count = await socket.ReceiveAsync(block, cancellationToken);
            length -= count > 0 ? count : throw new IOException("the forwarded connection ended early");
        }
    }
}
