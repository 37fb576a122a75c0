using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.Containerd.Cri;
using Peili.TestSupport.Containerd;

namespace Peili.Containerd.Tests.Images;

/// <summary>Stands for every registry of a containerd, on loopback. It records what it is asked for in vain.</summary>
internal sealed class RecordingRegistry : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, (string MediaType, byte[] Json)> _documents = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<(string Registry, string Path)> _misses = new();
    private readonly WebApplication _server;

    private RecordingRegistry()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(AnswerAsync);
    }

    public static async Task<RecordingRegistry> StartAsync(ContainerdProcess containerd)
    {
        var registry = new RecordingRegistry();
        await registry._server.StartAsync();
        var folder = Directory.CreateDirectory(Path.Combine(containerd.HostsDirectory, "_default"));

        // containerd 1 ignores a file without a host table.
        var hosts = $"server = \"{registry._server.Urls.Single()}\"\n\n[host]\n";
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "hosts.toml"), hosts);

        // Other names must not be pulled unless the file is in force: they would leave this machine.
        using var cri = new CriClient(containerd.Socket);
        await Should.ThrowAsync<RpcException>(() => cri.PullImageAsync("127.0.0.1:1/app:1"));
        registry.TakeMisses().ShouldNotBeEmpty();
        return registry;
    }

    public Descriptor Add(string mediaType, JsonObject document)
    {
        var json = Encoding.UTF8.GetBytes(document.ToJsonString());
        var digest = Digest.Compute(json);
        _documents[digest.ToString()] = (mediaType, json);
        return new Descriptor(mediaType, digest, json.Length);
    }

    public byte[] Read(Digest digest) => _documents[digest.ToString()].Json;

    /// <summary>Returns the requests that were answered with 404 since the last call.</summary>
    public List<(string Registry, string Path)> TakeMisses()
    {
        var misses = _misses.ToList();
        _misses.Clear();
        return misses;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!;
        if (!_documents.TryGetValue(Path.GetFileName(path), out var document))
        {
            _misses.Enqueue((context.Request.Query["ns"].ToString(), path));
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        context.Response.ContentType = document.MediaType;
        context.Response.ContentLength = document.Json.Length;
        await context.Response.Body.WriteAsync(document.Json);
    }
}
