using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Peili.Terminal;

/// <summary>Asks the person at the terminal of standard input, wherever the output goes.</summary>
public static partial class Question
{
    private const int Input = 0;
    private const string TerminalDevice = "/dev/tty";

    /// <summary>False without a terminal as standard input, as in a pipeline of CI or under cron.</summary>
    public static bool HasTerminal => !Console.IsInputRedirected;

    /// <summary>True in a background job, also below <c>timeout</c> in a script. Reading the terminal would stop the process.</summary>
    public static bool IsInBackground =>
        !OperatingSystem.IsWindows() && GetForegroundGroup(Input) is > 0 and var foreground && foreground != GetOwnGroup();

    /// <summary>Returns true if the answer is yes.</summary>
    /// <param name="context">The lines that the question refers to. They are repeated if the output does not go to the terminal.</param>
    /// <param name="question">The question.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<bool> ConfirmAsync(IEnumerable<string> context, string question, CancellationToken cancellationToken)
    {
        var prompt = $"{question} [y/N] ";
        var text = Console.IsOutputRedirected ? string.Join('\n', context.Append(prompt)) : prompt;
        if (!Console.IsErrorRedirected || !TryWriteToTerminal(text))
        {
            await Console.Error.WriteAsync(text, cancellationToken);
        }

        // The console's reader ignores cancellation.
        var answer = await Task.Run(ReadLine, CancellationToken.None).WaitAsync(cancellationToken);
        return answer?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary><see cref="Console.ReadLine"/> would take over the terminal's echo, and write it to standard output.</summary>
    private static string? ReadLine()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
        {
            return Console.ReadLine();
        }

        using var input = new FileStream(new SafeFileHandle(Input, ownsHandle: false), FileAccess.Read, bufferSize: 0);
        using var reader = new StreamReader(input);
        return reader.ReadLine();
    }

    private static bool TryWriteToTerminal(string text)
    {
        try
        {
            var device = OperatingSystem.IsWindows() ? "CONOUT$" : TerminalDevice;
            using var terminal = new FileStream(device, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
            terminal.Write(Encoding.UTF8.GetBytes(text));
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has no controlling terminal, as after setsid.
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int GetForegroundGroup(int descriptor);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int GetOwnGroup();
}
