using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Net.Sockets;
using Peili.AgentApi.Arguments;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.Shared;

namespace Peili.NodeAgent.Commands;

/// <summary>The options of <c>serve</c> for new nodes that start from their peers.</summary>
internal static class BootstrapArguments
{
    private const int DefaultPort = 29954;
    private const long DefaultRate = 50_000_000;

    private static readonly Option<ContentRequest[]> s_images = new("--bootstrap-image")
    {
        Description = "Image to serve without authentication to new nodes, such as the agent's and the sandbox image "
            + "(repeatable; default: none, and no listener).",
        HelpName = "NAME@DIGEST",
        CustomParser = result => [.. result.Tokens.Select(token => ParseImage(result, token.Value)).OfType<ContentRequest>()],
    };

    private static readonly Option<IPEndPoint?> s_address = new("--bootstrap-address")
    {
        Description = $"Address that serves --bootstrap-image over plain HTTP (default: port {DefaultPort} of all addresses).",
        HelpName = "IP:PORT",
        CustomParser = CommonOptions.ParseEndPoint,
    };

    private static readonly Option<long?> s_rate = new("--bootstrap-rate")
    {
        Description = $"Maximum rate of --bootstrap-address in bytes per second (default: {DefaultRate / 1_000_000}M).",
        HelpName = "RATE",
        CustomParser = ParseRate,
    };

    public static IReadOnlyList<Option> All { get; } = [s_images, s_address, s_rate];

    /// <summary>Returns null if no image is named.</summary>
    /// <exception cref="UsageException">The other options are set without an image.</exception>
    public static BootstrapOptions? Bind(ParseResult parsed)
    {
        var (address, rate) = (parsed.GetValue(s_address), parsed.GetValue(s_rate));
        if (parsed.GetValue(s_images) is not { Length: > 0 } images)
        {
            return address is null && rate is null ? null
                : throw new UsageException($"{s_address.Name} and {s_rate.Name} require {s_images.Name}");
        }

        address ??= new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, DefaultPort);
        return new BootstrapOptions(address, images, rate ?? DefaultRate);
    }

    private static ContentRequest? ParseImage(ArgumentResult result, string text)
    {
        if (ImageReference.ParseOrNull(text) is { Digest: not null } image)
        {
            return ContentRequest.For(image);
        }

        result.AddError($"{s_images.Name} must be an image with a digest, such as registry.k8s.io/pause@sha256:..., not \"{text}\"");
        return null;
    }

    private static long? ParseRate(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (Quantity.TryParseRate(text, out var rate) && rate > 0)
        {
            return rate;
        }

        result.AddError($"{s_rate.Name} must be a positive number of bytes per second, such as 50M or 10Mi, not \"{text}\"");
        return null;
    }
}
