using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Releases.Tests;

/// <summary>One of the three programs, run as a user does; killed with the test that started it.</summary>
internal sealed class ProgramRun : IAsyncDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly Task<string> _errors;

    private ProgramRun(Process process)
    {
        _process = process;
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <param name="program">Such as <c>peili-agent</c>: of this build, or of the release that is being recorded.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="environment">Variables to add.</param>
    public static ProgramRun Start(string program, IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? environment = null)
    {
        var path = RecordedRelease.IsRecording ? PreviousRelease.PathOfProgram(program) : Path.Combine(Checkout.Programs, program);
        return new ProgramRun(Command.Start(path, arguments, new() { Environment = environment }));
    }

    /// <summary>Runs it to its end.</summary>
    public static async Task<(int Status, string Output, string Errors)> RunAsync(string program, params IEnumerable<string> arguments)
    {
        await using var run = Start(program, arguments);
        var output = await run._process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken).WaitAsync(s_bound);
        await run._process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(s_bound);
        return (run._process.ExitCode, output, await run._errors);
    }

    /// <summary>Waits for the line by which an agent says that it serves.</summary>
    public async Task ReadyAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(s_bound) is var line && line != "ready")
        {
            line.ShouldNotBeNull(line is null ? await _errors : null);
        }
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
