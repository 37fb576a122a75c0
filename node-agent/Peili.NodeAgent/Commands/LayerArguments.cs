using System.CommandLine;
using System.Globalization;
using Peili.NodeAgent.Common.Configuration;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary>The options for the layers that containerd would discard.</summary>
internal static class LayerArguments
{
    private static readonly LayerOptions s_defaults = new();

    private static readonly Option<int> s_maxPercent = Percent(
        "--keep-layers-max-percent",
        "Maximum size of kept layers, in percent of containerd's file system. The layers of ImageSets do not count.",
        s_defaults.MaxPercent);

    private static readonly Option<int> s_releasePercent = Percent(
        "--keep-layers-release-percent",
        "Usage of containerd's file system in percent above which kept layers are released, the least recently served first. "
        + "Below 70, it limits all layers and loaded images. From 70 on, loaded images and the layers of running pods and "
        + "ImageSets may fill the disk to this value or to between 84.5 and 88 percent, whichever is higher.",
        s_defaults.ReleasePercent);

    public static Option<Word<bool>> Mode { get; } = WordOption.Create(
        "--keep-layers",
        "Whether the agent keeps the layers that containerd would discard after unpacking, so that the node can share them.",
        s_defaults.IsOn,
        ("on", true), ("off", false));

    public static IReadOnlyList<Option> All { get; } = [Mode, s_maxPercent, s_releasePercent];

    public static LayerOptions Bind(ParseResult parsed) => new()
    {
        IsOn = parsed.GetRequiredValue(Mode).Value,
        MaxPercent = parsed.GetRequiredValue(s_maxPercent),
        ReleasePercent = parsed.GetRequiredValue(s_releasePercent),
    };

    private static Option<int> Percent(string name, string description, int defaultValue) => new(name)
    {
        Description = description,
        HelpName = "PERCENT",
        DefaultValueFactory = _ => defaultValue,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var digits = text.EndsWith('%') ? text[..^1] : text;
            if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number is < 1 or > 100)
            {
                result.AddError($"{CommonOptions.NameOf(result)} must be an integer from 1 to 100, not \"{text}\"");
            }

            return number;
        },
    };
}
