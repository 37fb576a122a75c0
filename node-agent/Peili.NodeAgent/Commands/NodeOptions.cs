using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Commands;

/// <summary>Options that say which node is looked at.</summary>
internal static class NodeOptions
{
    public static Option<string?> Flavor { get; } = new("--flavor")
    {
        Description = "Kind of node, such as k3s or kubeadm. Sets default paths and the remedies (default: detected).",
        HelpName = "NAME",
        CompletionSources = { _ => FlavorCatalog.BuiltIn.Flavors.Select(flavor => flavor.Name) },
    };

    public static Option<string> HostRoot { get; } = new("--host-root")
    {
        Description = "Mount point of the node's root file system, for use in a container. All other paths are relative to it.",
        HelpName = "DIR",
        DefaultValueFactory = _ => "/",
    };

    public static Option<string?> ContainerdSocket { get; } = new("--containerd-socket")
    {
        Description = "containerd's gRPC socket (default: depends on --flavor).",
        HelpName = "PATH",
    };

    public static Option<string?> ContainerdConfig { get; } = new("--containerd-config")
    {
        Description = "containerd's configuration file (default: that of the running containerd, else depends on --flavor).",
        HelpName = "FILE",
    };

    public static Option<ReleaseNumber?> ContainerdVersion { get; } = new("--containerd-version")
    {
        Description = "Version of containerd, if it is not running.",
        HelpName = "X.Y.Z",
        CustomParser = result =>
        {
            if (ReleaseNumber.TryParse(result.Tokens[0].Value, out var number))
            {
                return number;
            }

            result.AddError($"{CommonOptions.NameOf(result)} must be a version such as 1.7.24, not \"{result.Tokens[0].Value}\"");
            return null;
        },
    };

    /// <summary>The host that is looked at.</summary>
    /// <exception cref="UsageException">There is no such folder.</exception>
    public static HostRoot BindHost(ParseResult parsed)
    {
        try
        {
            return new HostRoot(parsed.GetRequiredValue(HostRoot));
        }
        catch (DirectoryNotFoundException exception)
        {
            throw new UsageException($"--host-root: {exception.Message}");
        }
    }

    /// <summary>The host that is looked at, and its flavor.</summary>
    /// <exception cref="UsageException">There is no such folder, or no such flavor.</exception>
    public static (HostRoot Host, Flavor Flavor) Bind(ParseResult parsed, FlavorCatalog flavors)
    {
        var host = BindHost(parsed);
        try
        {
            return (host, parsed.GetValue(Flavor) is { } name ? flavors.Get(name) : flavors.Detect(new HostFacts(host)));
        }
        catch (FlavorException exception)
        {
            throw new UsageException($"--flavor: {exception.Message}");
        }
    }
}
