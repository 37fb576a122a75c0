using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Peili.TestSupport.Containerd;

namespace Peili.Releases.Tests;

/// <summary>An agent that serves, on addresses and in a state folder of its own.</summary>
internal sealed class AgentRun : IAsyncDisposable
{
    private readonly ProgramRun _program;
    private readonly HttpClient _client;

    private AgentRun(ProgramRun program, AgentAddresses addresses)
    {
        _program = program;
        Addresses = addresses;
        _client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    }

    public AgentAddresses Addresses { get; }

    /// <summary>Starts it without TLS, and waits until it serves.</summary>
    public static async Task<AgentRun> StartAsync(ContainerdProcess containerd, string state, params IEnumerable<string> arguments)
    {
        var addresses = new AgentAddresses();
        return await StartAsync(
            addresses,
            [
                "serve", "--insecure", "--containerd-socket", containerd.Socket, "--registry-address", $"{addresses.Registry}", "--peer-address", $"{addresses.Peer}",
                "--advertise-address", $"{addresses.Peer}", "--ops-address", $"{addresses.Operations}", "--state-path", state, .. arguments,
            ]);
    }

    /// <summary>Starts it as it is said, and waits until it serves.</summary>
    public static async Task<AgentRun> StartAsync(AgentAddresses addresses, IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? environment = null)
    {
        var agent = new AgentRun(ProgramRun.Start("peili-agent", arguments, environment), addresses);
        try
        {
            await agent._program.ReadyAsync();
            return agent;
        }
        catch
        {
            await agent.DisposeAsync();
            throw;
        }
    }

    /// <summary>Asks one of its listeners; the answer's head is there, its body may not be.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, IPEndPoint listener, string path, string? range = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{listener}{path}");
        request.Headers.Range = range is null ? null : RangeHeaderValue.Parse(range);
        return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
    }

    /// <summary>Requests <c>/v2/</c> with the registry secret as the password.</summary>
    public async Task<HttpResponseMessage> LogInAsync(string secret)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{Addresses.Registry}/v2/");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes($"node:{secret}")));
        return await _client.SendAsync(request, TestContext.Current.CancellationToken);
    }

    public async Task<JsonElement> StatusAsync()
    {
        using var document = JsonDocument.Parse(await _client.GetStringAsync(new Uri($"http://{Addresses.Operations}/status"), TestContext.Current.CancellationToken));
        return document.RootElement.Clone();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _program.DisposeAsync();
    }
}
