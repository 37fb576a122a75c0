using System.Globalization;
using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.Reporting;

namespace Peili.Bench;

/// <summary>The options of a command that starts a cluster, as pairs of name and value.</summary>
internal sealed class BenchArguments
{
    private const int Failure = 1;
    private const int Usage = 64;

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    /// <exception cref="FormatException">An option is unknown, or lacks its value.</exception>
    private BenchArguments(IReadOnlyList<string> arguments, string usage)
    {
        foreach (var pair in arguments.Chunk(2))
        {
            _values[pair[0]] = pair is [var name, var value] && usage.Contains($"[{name} ", StringComparison.Ordinal)
                ? value
                : throw new FormatException($"{pair[0]} is unknown or lacks its value");
        }
    }

    public ContainerdRelease Release => GetText("--containerd", "2.1") switch
    {
        "1.6" => ContainerdRelease.V1_6,
        "1.7" => ContainerdRelease.V1_7,
        "2.1" => ContainerdRelease.V2_1,
        var other => throw new FormatException($"there is no containerd {other}"),
    };

    /// <summary>Runs a command. Returns its exit status; 1 if it could not measure, 64 for invalid options.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments, string usage, Func<BenchArguments, CancellationToken, Task<int>> run)
    {
        using var interruption = new Interruption();
        try
        {
            var parsed = new BenchArguments(arguments, usage);
            return Cluster.WhyNot(parsed.Release) is { } reason ? Refuse(reason, Failure) : await run(parsed, interruption.Token);
        }
        catch (Exception) when (interruption.Token.IsCancellationRequested)
        {
            return Refuse("interrupted", Interruption.ExitStatus);
        }
        catch (FormatException exception)
        {
            return Refuse($"{exception.Message}\nusage: {usage}", Usage);
        }
        catch (Exception exception)
            when (exception is InvalidOperationException or IOException or TimeoutException or JsonException or HttpRequestException)
        {
            return Refuse(exception.Message, Failure);
        }
    }

    public string GetText(string name, string otherwise) => _values.GetValueOrDefault(name, otherwise);

    public double GetNumber(string name, double otherwise, double max) =>
        !_values.TryGetValue(name, out var text) ? otherwise
        : double.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 0 && number <= max ? number
        : throw new FormatException(string.Create(CultureInfo.InvariantCulture, $"{name} takes a number from 0 to {max}"));

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"bench: {message}");
        return status;
    }
}
