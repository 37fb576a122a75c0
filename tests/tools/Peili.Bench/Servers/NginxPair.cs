using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;

namespace Peili.Bench.Servers;

/// <summary>
/// What two agents are measured against: an nginx that has a file, and one on another node that fetches it there for whoever asks, under TLS 1.3 with client
/// certificates. It verifies no byte, and keeps none.
/// </summary>
internal sealed class NginxPair : IAsyncDisposable
{
    private const int Port = 8443;
    private const string FileName = "blob";
    private static readonly IPEndPoint Front = new(IPAddress.Loopback, 8081);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly MachineProcess _sender;
    private readonly MachineProcess _receiver;

    private NginxPair(MachineProcess sender, MachineProcess receiver) => (_sender, _receiver) = (sender, receiver);

    /// <summary>Where the file is had, on the receiver's machine.</summary>
    public static IPEndPoint Address => Front;

    /// <summary>Its path.</summary>
    public static string Path => $"/{FileName}";

    /// <summary>Both processes.</summary>
    public IReadOnlyList<int> ProcessIds => [_sender.Id, _receiver.Id];

    /// <summary>Starts both.</summary>
    /// <param name="sender">The node that has the file.</param>
    /// <param name="receiver">The other one.</param>
    /// <param name="blob">The file.</param>
    /// <param name="security">The agents' certificates, which these use, too.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="InvalidOperationException">One did not start; the message has what it said.</exception>
    public static async Task<NginxPair> StartAsync(ClusterNode sender, ClusterNode receiver, string blob, SecurityFiles security, CancellationToken cancellationToken)
    {
        var (authority, certificate, key) = (security.Arguments[1], security.Arguments[3], security.Arguments[5]);
        var root = Directory.CreateDirectory(System.IO.Path.Combine(sender.Directory, "pair", "root")).FullName;

        // The same inode, so that both send the same pages of the page cache.
        (await sender.Machine.RunAsync("ln", [blob, System.IO.Path.Combine(root, FileName)], cancellationToken)).OutputOrThrow("ln");
        var first = await StartAsync(
            sender,
            $$"""
              server {
                  listen {{Port}} ssl;
                  ssl_protocols TLSv1.3;
                  ssl_certificate {{certificate}};
                  ssl_certificate_key {{key}};
                  ssl_client_certificate {{authority}};
                  ssl_verify_client on;
                  root {{root}};
              }
              """,
            cancellationToken);
        try
        {
            var second = await StartAsync(
                receiver,
                $$"""
                  upstream sender { server {{sender.Machine.Address}}:{{Port}}; keepalive 16; }
                  server {
                      listen {{Front}};
                      proxy_http_version 1.1;
                      proxy_set_header Connection "";
                      proxy_buffering off;
                      proxy_ssl_protocols TLSv1.3;
                      proxy_ssl_certificate {{certificate}};
                      proxy_ssl_certificate_key {{key}};
                      location / { proxy_pass https://sender; }
                  }
                  """,
                cancellationToken);
            await WaitForListenerAsync(receiver.Machine, Front, second, cancellationToken);
            await WaitForListenerAsync(receiver.Machine, new IPEndPoint(sender.Machine.Address, Port), first, cancellationToken);
            return new NginxPair(first, second);
        }
        catch
        {
            await first.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _receiver.DisposeAsync();
        await _sender.DisposeAsync();
    }

    private static async Task<MachineProcess> StartAsync(ClusterNode node, string servers, CancellationToken cancellationToken)
    {
        var directory = Directory.CreateDirectory(System.IO.Path.Combine(node.Directory, "pair")).FullName;
        var configuration = System.IO.Path.Combine(directory, "nginx.conf");
        await File.WriteAllTextAsync(
            configuration,
            $$"""
              daemon off;
              user root;
              worker_processes auto;
              pid {{directory}}/nginx.pid;
              error_log stderr error;
              events { worker_connections 1024; }
              http {
                  access_log off;
                  sendfile on;
                  tcp_nopush on;
                  keepalive_requests 1000000;
                  default_type application/octet-stream;
                  client_body_temp_path {{directory}}/body;
                  proxy_temp_path {{directory}}/proxy;
                  fastcgi_temp_path {{directory}}/fastcgi;
                  uwsgi_temp_path {{directory}}/uwsgi;
                  scgi_temp_path {{directory}}/scgi;
                  {{servers}}
              }
              """,
            cancellationToken);
        return await node.Machine.StartProcessAsync("nginx", ["-c", configuration, "-e", "stderr"], cancellationToken: cancellationToken);
    }

    private static async Task WaitForListenerAsync(Machine machine, IPEndPoint address, MachineProcess process, CancellationToken cancellationToken)
    {
        await new Poll(Patience, TimeSpan.FromMilliseconds(10)).UntilReadyAsync(
            async () =>
            {
                using var connection = await machine.ConnectAsync(address, cancellationToken);
                return true;
            },
            () => process.Exited.IsCompleted,
            () => $"nginx does not answer: {process.Error}",
            cancellationToken);
    }
}
