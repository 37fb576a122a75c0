using System.Diagnostics;
using System.Text;

namespace Peili.LocalCluster.Processes;

/// <summary>Starts every process of tests, demos and benches.</summary>
public static class Command
{
    private static readonly TimeSpan s_blockingTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Starts a program with pipes as its standard streams. The caller reads them, and ends the program.</summary>
    /// <exception cref="FileNotFoundException">There is no such program.</exception>
    public static Process Start(string program, IEnumerable<string> arguments, CommandOptions? options = null)
    {
        options ??= new CommandOptions();
        var start = new ProcessStartInfo(Tools.Find(program), arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = !options.InheritsOutput,
            RedirectStandardError = !options.InheritsError,
            WorkingDirectory = options.WorkingDirectory,
            Environment = { ["PATH"] = Tools.SearchPath },
        };
        foreach (var name in options.RemovedVariables)
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in options.Environment ?? [])
        {
            start.Environment[name] = value;
        }

        return Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
    }

    /// <summary>Runs a short program to its end, for callers that cannot await.</summary>
    /// <exception cref="TimeoutException">The program ran for five minutes, and was killed.</exception>
    public static CommandResult Run(string program, IEnumerable<string> arguments)
    {
        // Dedicated threads: the caller may hold a lock that the threads of the pool are waiting for.
        using var process = Start(program, arguments);
        process.StandardInput.Close();
        var output = ReadOnOwnThreadAsync(process.StandardOutput);
        var error = ReadOnOwnThreadAsync(process.StandardError);
        if (!process.WaitForExit(s_blockingTimeout) || !Task.WaitAll([output, error], s_blockingTimeout))
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{program} did not end within {s_blockingTimeout}");
        }

        return new CommandResult(process.ExitCode, output.Result, error.Result);
    }

    /// <summary>Runs a program to its end; kills it when <paramref name="cancellationToken"/> fires.</summary>
    public static Task<CommandResult> RunAsync(
        string program, IEnumerable<string> arguments, string input, CancellationToken cancellationToken) =>
        RunAsync(program, arguments, input, new CommandOptions(), cancellationToken);

    /// <summary>The same, with further variables or another working directory.</summary>
    public static async Task<CommandResult> RunAsync(
        string program, IEnumerable<string> arguments, string input, CommandOptions options, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream(Encoding.UTF8.GetBytes(input));
        return await RunAsync(program, arguments, bytes, options, cancellationToken);
    }

    /// <summary>The same, with binary input.</summary>
    public static async Task<CommandResult> RunAsync(
        string program, IEnumerable<string> arguments, Stream input, CommandOptions options, CancellationToken cancellationToken)
    {
        using var process = Start(program, arguments, options with { InheritsOutput = false, InheritsError = false });
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(cancellationToken);
            var error = process.StandardError.ReadToEndAsync(cancellationToken);
            await WriteAsync(process.StandardInput, input, cancellationToken);
            await process.WaitForExitAsync(cancellationToken);
            return new CommandResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static Task<string> ReadOnOwnThreadAsync(StreamReader reader) =>
        Task.Factory.StartNew(reader.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task WriteAsync(StreamWriter to, Stream input, CancellationToken cancellationToken)
    {
        try
        {
            await using (to)
            {
                await input.CopyToAsync(to.BaseStream, cancellationToken);
            }
        }
        catch (IOException)
        {
            // It ended without reading all of it; its exit status and what it wrote say why.
        }
    }
}
