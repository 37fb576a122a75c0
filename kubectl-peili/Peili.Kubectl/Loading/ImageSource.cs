using System.ComponentModel;
using System.Diagnostics;
using Peili.Kubectl.Archives;
using Peili.NodeAgent.Common;

namespace Peili.Kubectl.Loading;

/// <summary>Opens what the user names: standard input, a path, or else an image of the local Docker.</summary>
internal static class ImageSource
{
    private static readonly string[] s_archiveEndings = [".tar", ".gz", ".tgz", ".zst", ".zstd"];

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

        return source is [] or ['.' or '/' or '-', ..] || s_archiveEndings.Any(ending => source.EndsWith(ending, StringComparison.Ordinal))
            ? throw new FileNotFoundException($"there is no file {source}")
            : await SaveFromDockerAsync(source, cancellationToken);
    }

    private static async Task<ImageArchive> SaveFromDockerAsync(string image, CancellationToken cancellationToken)
    {
        // Without a tag, docker save writes all tags of the repository. An ID has none.
        var isComplete = Path.GetFileName(image).AsSpan().ContainsAny(':', '@')
            || (image.Length >= 12 && image.All(char.IsAsciiHexDigitLower));
        using var docker = Start(image, isComplete ? image : $"{image}:latest");
        var errors = docker.StandardError.ReadToEndAsync(cancellationToken);
        try
        {
            return await ImageArchive.OpenAsync(docker.StandardOutput.BaseStream, $"the output of docker save {image}", cancellationToken);
        }
        catch (InvalidDataException unreadable)
        {
            await docker.WaitForExitAsync(cancellationToken);
            if (docker.ExitCode == 0)
            {
                throw;
            }

            throw new IOException($"there is no file {image}, and docker save failed: {(await errors).Trim()}", unreadable);
        }
        finally
        {
            docker.Kill();
        }
    }

    private static Process Start(string source, string image)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("docker", ["save", image])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception failure)
        {
            throw new IOException($"there is no file {source}, and no docker on the PATH that could have such an image", failure);
        }
    }
}
