using System.ComponentModel;
using System.Diagnostics;
using Peili.AgentApi.Arguments;
using Peili.Kubectl.Common.Archives;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Opens what the user names: standard input, a path, or else an image of the local Docker or Podman.</summary>
internal static class ImageSource
{
    private static readonly string[] s_compressedEndings = [".gz", ".zst", ".zstd"];
    private static readonly string[] s_engines = ["docker", "podman"];

    public static async Task<ImageArchive> OpenAsync(string source, CancellationToken cancellationToken)
    {
        if (source == "-")
        {
            await using var input = Console.IsInputRedirected
                ? Console.OpenStandardInput()
                : throw new UsageException("standard input is a terminal; pipe an archive into this command");
            return await ImageArchive.OpenAsync(input, "standard input", cancellationToken);
        }

        if (Path.Exists(source))
        {
            return await ImageArchive.OpenAsync(source, cancellationToken);
        }

        var isPath = source is [] or ['.' or '/' or '-', ..] || ArchivePath.HasArchiveEnding(source)
            || s_compressedEndings.Any(ending => source.EndsWith(ending, StringComparison.Ordinal));
        return isPath
            ? throw new FileNotFoundException($"there is no file {source}")
            : await SaveAsync(source, s_engines, cancellationToken);
    }

    /// <summary>Takes the image from the first of these programs that has it.</summary>
    public static async Task<ImageArchive> SaveAsync(string image, IEnumerable<string> engines, CancellationToken cancellationToken)
    {
        // Without a tag, docker save writes all tags of the repository. An ID has none.
        var isComplete = Path.GetFileName(image).AsSpan().ContainsAny(':', '@')
            || (image.Length >= 12 && image.All(char.IsAsciiHexDigitLower));
        var failures = new List<string>();
        foreach (var engine in engines)
        {
            using var process = TryStart(engine, isComplete ? image : $"{image}:latest");
            if (process is null)
            {
                continue;
            }

            var errors = process.StandardError.ReadToEndAsync(cancellationToken);
            try
            {
                var output = process.StandardOutput.BaseStream;
                return await ImageArchive.OpenAsync(output, $"the output of {engine} save {image}", cancellationToken);
            }
            catch (InvalidDataException)
            {
                await process.WaitForExitAsync(cancellationToken);
                if (process.ExitCode == 0)
                {
                    throw;
                }

                failures.Add($"{engine} save failed: {(await errors).Trim()}");
            }
            finally
            {
                process.Kill();
            }
        }

        var reasons = failures.DefaultIfEmpty("no docker or podman on the PATH that could have such an image");
        throw new IOException($"there is no file {image}, and {string.Join("; ", reasons)}");
    }

    /// <summary>Returns null if there is no such program.</summary>
    private static Process? TryStart(string engine, string image)
    {
        try
        {
            return Process.Start(new ProcessStartInfo(engine, ["save", image])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
