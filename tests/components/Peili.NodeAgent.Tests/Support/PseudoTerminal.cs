using System.Diagnostics;
using System.Text;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>A terminal of 20 lines and 60 columns on which a command of bash runs: util-linux' script(1).</summary>
internal sealed class PseudoTerminal : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(120);

    private readonly Process _process;
    private readonly StringBuilder _seen = new();
    private readonly Task _reading;

    /// <summary>Starts it; <c>peili-agent</c> is found.</summary>
    public PseudoTerminal(string command, params IEnumerable<KeyValuePair<string, string>> environment)
    {
        var path = $"{Checkout.Programs}:{Environment.GetEnvironmentVariable("PATH")}";
        _process = Command.Start(
            "script",
            ["--quiet", "--flush", "--return", "--command", $"stty rows 20 cols 60; {command}", "/dev/null"],
            new()
            {
                Environment = [new("TERM", "xterm"), new("SHELL", "/bin/bash"), new("PATH", path), .. environment],
                RemovedVariables = ["NO_COLOR"],
                InheritsError = true,
            });
        _reading = ReadAsync();
    }

    /// <summary>Everything that was written to it.</summary>
    public string Seen
    {
        get
        {
            lock (_seen)
            {
                return _seen.ToString();
            }
        }
    }

    /// <summary>Types; Ctrl-C is <c>\x03</c>.</summary>
    public async Task TypeAsync(string keys)
    {
        await _process.StandardInput.WriteAsync(keys);
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>Waits until a text stands somewhere behind what was seen up to a place. Returns the place behind it.</summary>
    public async Task<int> WaitForAsync(string text, int from = 0)
    {
        int Find() => Seen.IndexOf(text, Math.Min(from, Seen.Length), StringComparison.Ordinal);

        await new Poll(s_patience, TimeSpan.FromMilliseconds(20)).TryUntilAsync(
            () => Task.FromResult(_reading.IsCompleted || Find() >= 0), TestContext.Current.CancellationToken);
        var at = Find();
        at.ShouldBeGreaterThanOrEqualTo(0, $"not seen: {text}\n{Seen[^Math.Min(Seen.Length, 4000)..]}");
        return at + text.Length;
    }

    /// <summary>Waits for the end of the command. Returns its exit status.</summary>
    public async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(s_patience);
        await _reading;
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
        }

        await _process.WaitForExitAsync();
        await _reading;
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        var buffer = new char[4096];
        while (await _process.StandardOutput.ReadAsync(buffer) is > 0 and var count)
        {
            lock (_seen)
            {
                _seen.Append(buffer, 0, count);
            }
        }
    }
}
