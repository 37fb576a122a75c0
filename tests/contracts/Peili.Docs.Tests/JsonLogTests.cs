using System.Globalization;
using System.Text.Json.Nodes;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;

namespace Peili.Docs.Tests;

/// <summary><c>--log-format json</c>. containerd and the API server are absent, which gives the programs something to log.</summary>
public sealed class JsonLogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-logs-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public Task Agent_logs_JSON_on_request() => AssertJsonAsync(
        "peili-agent",
        $"serve --insecure --state-path state --containerd-socket {_folder}/missing.sock --advertise-address 127.0.0.1 "
        + "--registry-address 127.0.0.1:0 --peer-address 127.0.0.1:0 --ops-address 127.0.0.1:0");

    [Fact]
    public async Task Operator_logs_JSON_on_request()
    {
        const string kubeConfig = """
            clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
            contexts: [{name: x, context: {cluster: c}}]
            current-context: x
            """;
        await File.WriteAllTextAsync(Path.Combine(_folder, "kubeconfig"), kubeConfig, TestContext.Current.CancellationToken);

        await AssertJsonAsync(
            "peili-operator",
            "run --kubeconfig kubeconfig --agent-image a:1 "
            + $"--probe-address {FreePort.Find()} --page-address {FreePort.Find()} --metrics-address {FreePort.Find()}");
    }

    private async Task AssertJsonAsync(string program, string arguments)
    {
        // timeout ends the program if this process is killed.
        string[] command = ["120", Programs.Find(program)!, .. arguments.Split(' '), "--log-format", "json"];
        using var process = Command.Start("timeout", command, new() { WorkingDirectory = _folder, InheritsOutput = true });
        try
        {
            var line = (await process.StandardError.ReadLineAsync(TestContext.Current.CancellationToken)).ShouldNotBeNull();

            line.ShouldStartWith("{");
            var entry = JsonNode.Parse(line)!;
            ((string?)entry["Message"]).ShouldNotBeNullOrEmpty();
            ((string?)entry["LogLevel"]).ShouldNotBeNullOrEmpty();
            DateTimeOffset.Parse((string)entry["Timestamp"]!, CultureInfo.InvariantCulture)
                .ShouldBe(DateTimeOffset.UtcNow, TimeSpan.FromMinutes(10));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }
}
