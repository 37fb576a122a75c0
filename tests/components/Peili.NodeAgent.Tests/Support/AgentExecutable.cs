using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>The real program, as a process of its own; killed with the test that started it.</summary>
internal sealed class AgentExecutable : IAsyncDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly Task<string> _errors;

    private AgentExecutable(Process process, bool readsLog)
    {
        _process = process;
        _errors = readsLog ? process.StandardError.ReadToEndAsync() : Task.FromResult("");
    }

    public bool HasExited => _process.HasExited;

    public StreamReader Output => _process.StandardOutput;

    public static AgentExecutable Start(
        IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? environment = null, string? program = null,
        bool readsLog = true)
    {
        program ??= Path.Combine(Checkout.Programs, "peili-agent");
        return new AgentExecutable(Command.Start(program, arguments, new() { Environment = environment }), readsLog);
    }

    /// <summary>Runs it to its end.</summary>
    public static async Task<(int Status, string Output, string Errors)> RunAsync(
        IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? environment = null)
    {
        await using var agent = Start(arguments, environment);
        var output = agent.Output.ReadToEndAsync();
        var status = await agent.WaitAsync();
        return (status, await output, await agent._errors);
    }

    public void Signal(int signal) => NativeMethods.Signal(_process.Id, signal).ShouldBe(0);

    public async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(s_bound);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
