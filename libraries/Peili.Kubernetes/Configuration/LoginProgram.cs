using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>A program that gets a credential. It shares the caller's standard error, so its messages reach the person.</summary>
/// <param name="command">Its path, or its name in PATH.</param>
/// <param name="subject">The start of every message about it.</param>
/// <param name="time">The clock of its deadline.</param>
internal sealed class LoginProgram(string command, string subject, TimeProvider time)
{
    private const int MaxOutput = 1024 * 1024;

    // Some plugins send a person to a browser, who has to look for a telephone there.
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>What to do if it is missing.</summary>
    public required string InstallHint { get; init; }

    /// <summary>What to do if it fails.</summary>
    public required string FailureHint { get; init; }

    /// <summary>Runs it, and returns its standard output.</summary>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="variables">Additions to its environment.</param>
    /// <param name="isInteractive">True to give it the caller's standard input.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <exception cref="KubeConfigException">It is missing, has failed, or took too long.</exception>
    public async Task<string> RunAsync(
        IEnumerable<string> arguments, Dictionary<string, string> variables, bool isInteractive, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(s_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using var process = Start(arguments, variables, isInteractive);
        try
        {
            if (!isInteractive)
            {
                process.StandardInput.Close();
            }

            var output = await ReadAsync(process.StandardOutput, either.Token);
            await process.WaitForExitAsync(either.Token);
            return process.ExitCode == 0 ? output : throw Failure($"ended with status {process.ExitCode}: {FailureHint}");
        }
        catch (OperationCanceledException exception) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Failure($"took more than {s_timeout.TotalSeconds:F0} s: {FailureHint}", exception);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    public KubeConfigException Failure(string message, Exception? innerException = null) => new($"{subject} {message}", innerException);

    private Process Start(IEnumerable<string> arguments, Dictionary<string, string> variables, bool isInteractive)
    {
        var start = new ProcessStartInfo(Find(), arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = !isInteractive,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception exception)
        {
            throw Failure($"cannot be started: {exception.Message}. {InstallHint}", exception);
        }
    }

    // Process would first take a program of this name from the folder that the caller happens to be in.
    private string Find()
    {
        if (command.Contains('/', StringComparison.Ordinal))
        {
            return command;
        }

        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Where(Path.IsPathRooted);
        return folders.Select(folder => Path.Combine(folder, command)).FirstOrDefault(File.Exists)
            ?? throw Failure($"is in no folder of PATH. {InstallHint}");
    }

    private async Task<string> ReadAsync(StreamReader output, CancellationToken cancellationToken)
    {
        var buffer = new char[MaxOutput + 1];
        var length = await output.ReadBlockAsync(buffer, cancellationToken);
        return length <= MaxOutput ? new string(buffer, 0, length) : throw Failure($"printed more than {MaxOutput} characters");
    }
}
