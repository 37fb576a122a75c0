using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Peili.NodeAgent.Common.Configuration;
using Peili.Shared;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>The options of <c>serve</c> about blobs on their way, and about what this node gives to others.</summary>
internal static class RelayArguments
{
    private const int MostUploads = 1024;
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);
    private static readonly RelayOptions Defaults = new();

    private static readonly Option<Word<bool>> Mode = WordOption.Create(
        "--relay",
        "Stream blobs from nodes that are still downloading them, so that many nodes that pull the same new image download it once.",
        true,
        ("on", true), ("off", false));

    private static readonly Option<TimeSpan?> Wait = new("--relay-wait")
    {
        Description = "Maximum wait of a pull for nodes that show no sign of life. Less than 2s acts as 2s, and more than 20s as 20s. "
            + $"It does not limit the wait for a node that is still downloading (default: {Defaults.Wait.TotalSeconds}s).",
        HelpName = "DURATION",
        CustomParser = ParseWait,
    };

    private static readonly Option<long?> MinRate = new("--relay-min-rate")
    {
        Description = "Lowest rate in bytes per second that is expected of another node, such as 1M. A share of the registry's rate is "
            + "expected too, so slow nodes are left even with 0. A node that is still downloading from the registry "
            + $"may be 256Ki slower (default: {Defaults.MinRate / 1024}Ki).",
        HelpName = "RATE",
        CustomParser = ParseRate,
    };

    private static readonly Option<long?> UploadRate = new("--upload-rate")
    {
        Description = "Maximum rate of all uploads to other nodes in bytes per second, such as 100M (default: unlimited).",
        HelpName = "RATE",
        CustomParser = ParsePositiveRate,
    };

    private static readonly Option<int> Uploads = new("--uploads")
    {
        Description = "Maximum number of concurrent streams to other nodes in a cold start, from 1 to 1024. Other uploads are not counted.",
        HelpName = "NUMBER",
        DefaultValueFactory = _ => Defaults.Uploads,
        CustomParser = ParseUploads,
    };

    public static IReadOnlyList<Option> All { get; } = [Mode, Wait, MinRate, UploadRate, Uploads];

    public static RelayOptions Bind(ParseResult parsed) => new()
    {
        IsOn = parsed.GetRequiredValue(Mode).Value,
        Wait = parsed.GetValue(Wait) ?? Defaults.Wait,
        MinRate = parsed.GetValue(MinRate) ?? Defaults.MinRate,
        UploadRate = parsed.GetValue(UploadRate),
        Uploads = parsed.GetRequiredValue(Uploads),
    };

    private static TimeSpan? ParseWait(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (GoDuration.TryParse(text, out var wait) && wait <= LongestWait)
        {
            return wait;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be a duration of at most 1m, such as 2s or 500ms, not \"{text}\"");
        return default;
    }

    private static long? ParseRate(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (Quantity.TryParseRate(text, out var rate))
        {
            return rate;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be a number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 256Ki, not \"{text}\"");
        return null;
    }

    private static long? ParsePositiveRate(ArgumentResult result)
    {
        var rate = ParseRate(result);
        if (rate == 0)
        {
            result.AddError($"{CommonOptions.NameOf(result)} must be greater than 0; omit it for no limit");
        }

        return rate;
    }

    private static int ParseUploads(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is >= 1 and <= MostUploads)
        {
            return number;
        }

        result.AddError($"{CommonOptions.NameOf(result)} must be a number from 1 to {MostUploads}, not \"{text}\"");
        return default;
    }
}
