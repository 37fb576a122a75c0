using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Features.Bootstrap;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili bootstrap</c>: the user data with which a new node starts from its peers.</summary>
internal static class BootstrapCommand
{
    private static readonly Option<string> s_flavor = new("--flavor")
    {
        Description = "Flavor of the new nodes, as in kubectl peili nodes, such as kubeadm, k0s or k3s.",
        HelpName = "NAME",
        Required = true,
    };

    private static readonly Option<string?> s_mirror = new("--mirror")
    {
        Description = "RegistryMirror of the new nodes (default: the only one with spec.bootstrap.address).",
        HelpName = "NAME",
    };

    static BootstrapCommand()
    {
        s_flavor.CompletionSources.Add(Completion.Of(_ => FlavorCatalog.BuiltIn.Flavors.Select(flavor => flavor.Name)));
        s_mirror.CompletionSources.Add(Completion.Names((installation, token) => installation.ReadMirrorsAsync(token)));
    }

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "bootstrap",
            "Print a shell script for the user data of new nodes. "
            + "With it, they pull the agent's image and the sandbox image from other "
            + "nodes. Exit status 1: spec.bootstrap is not ready, or no node has all layers; 2: not possible with this flavor.",
            "kubectl peili bootstrap --flavor kubeadm > peili-bootstrap.sh")
        {
            s_flavor,
            s_mirror,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var flavor = FindFlavor(parsed.GetRequiredValue(s_flavor));
        if (flavor.Bootstrap.Edits == BootstrapKind.None)
        {
            return Refuse($"nodes of the flavor {flavor.Name} cannot start from peers. {flavor.Bootstrap.Text}", ExitStatus.Unsupported);
        }

        using var installation = ClusterOptions.Connect(parsed);
        if (Select(await installation.ReadMirrorsAsync(cancellationToken), parsed.GetValue(s_mirror)) is not { } mirror)
        {
            return Refuse("no RegistryMirror has spec.bootstrap.address. Set it to a stable address of the agents.", ExitStatus.Wrong);
        }

        if (FindObstacle(mirror) is { } obstacle)
        {
            return Refuse($"RegistryMirror {mirror.Metadata.Name}: {obstacle}", ExitStatus.Wrong);
        }

        var resolved = BootstrapImages.Resolve(mirror.Spec, mirror.Status!.AgentImage, mirror.Status.Bootstrap);
        if (resolved.Spec.Bootstrap.SandboxImage.Length == 0 && flavor.Bootstrap.Edits != BootstrapKind.Hosts)
        {
            await Console.Error.WriteLineAsync(
                "kubectl peili: warning: the nodes have no mirrored sandbox image, and "
                + "spec.bootstrap.sandboxImage is not set, so new nodes must already have their sandbox image",
                cancellationToken);
        }

        if (mirror.Status.Bootstrap is not { Complete: true })
        {
            await Console.Error.WriteLineAsync(
                "kubectl peili: warning: no agent has confirmed yet that it has all layers of the images "
                + "for new nodes. Check with kubectl peili coverage",
                cancellationToken);
        }

        Console.Write(BootstrapScript.Render(flavor, resolved.Spec, resolved.AgentImage));
        return ExitStatus.Success;
    }

    private static Flavor FindFlavor(string name)
    {
        try
        {
            return FlavorCatalog.BuiltIn.Get(name.ToLowerInvariant());
        }
        catch (FlavorException exception)
        {
            throw new UsageException($"{s_flavor.Name}: {exception.Message}");
        }
    }

    private static RegistryMirror? Select(IReadOnlyList<RegistryMirror> mirrors, string? name)
    {
        if (name is not null)
        {
            return mirrors.FirstOrDefault(mirror => mirror.Metadata.Name == name)
                ?? throw new UsageException($"{s_mirror.Name}: there is no RegistryMirror \"{name}\"");
        }

        var serving = mirrors.Where(mirror => mirror.Spec.Bootstrap.Address.Length > 0).ToArray();
        return serving.Length <= 1 ? serving.FirstOrDefault()
            : throw new UsageException($"{s_mirror.Name} must be one of {string.Join(", ", serving.Select(one => one.Metadata.Name))}");
    }

    private static string? FindObstacle(RegistryMirror mirror) =>
        mirror.Spec.Bootstrap.Address.Length == 0 ? "spec.bootstrap.address is not set."

        // Servers before 1.25 store invalid specs, and these values go into a script that runs as root.
        : RegistryMirrorValidation.Validate(mirror) is [_, ..] errors ? string.Join("; ", errors)
        : mirror.Status is not { AgentImage.Length: > 0 } status || status.ObservedGeneration != mirror.Metadata.Generation
            ? "The operator has not applied this spec yet. See kubectl peili status."
        : BootstrapImages.FindProblem(mirror.Spec, status.AgentImage, status.Bootstrap);

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"kubectl peili: {message}");
        return status;
    }
}
