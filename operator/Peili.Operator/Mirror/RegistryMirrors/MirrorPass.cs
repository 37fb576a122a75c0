using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>One reconcile of a RegistryMirror: the inputs of its steps, and the results that they leave for the status.</summary>
internal sealed class MirrorPass
{
    public required RegistryMirror Mirror { get; set; }

    public string Name => Mirror.Key.Name;

    /// <summary>The nodes that are assigned to it.</summary>
    public required IReadOnlyList<(Node Node, Flavor Flavor, NodeMirrorStatusStatus? Status)> Nodes { get; init; }

    /// <summary>The nodes that it selects, and that another RegistryMirror has without a higher priority.</summary>
    public required IReadOnlyList<(string Node, string Winner)> Lost { get; init; }

    /// <summary>The nodes that still have its agent, and should not.</summary>
    public required IReadOnlyList<string> Leaving { get; init; }

    public required IReadOnlyList<Pod> AgentPods { get; init; }

    public required string AgentImage { get; init; }

    /// <summary>The images for new nodes; null if it serves none.</summary>
    public required BootstrapStatus? Bootstrap { get; init; }

    /// <summary>True if its last reconciles have all failed.</summary>
    public required bool KeepsFailing { get; init; }

    /// <summary>The objects that the spec refers to, and that do not exist.</summary>
    public HashSet<string> Missing { get; } = new(StringComparer.Ordinal);

    /// <summary>The DaemonSets as the server has returned them. The informer may still have their last rollout.</summary>
    public Dictionary<NamespacedName, DaemonSet> Applied { get; } = [];

    public int WantedDaemonSets { get; set; }

    public RemediationState? Remediation { get; set; }

    /// <summary>True if a step has added or removed the finalizer.</summary>
    public bool HasChangedFinalizer { get; set; }

    /// <summary>The last error that <see cref="TryAsync"/> has caught.</summary>
    public Exception? Error { get; private set; }

    /// <summary>
    /// Runs a step, and returns true if it succeeds. A rejection or a lasting failure becomes <see cref="Error"/>, so that the other
    /// steps run and the status reports it. Any other exception ends the reconcile.
    /// </summary>
    public async Task<bool> TryAsync(Func<MirrorPass, CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        try
        {
            await step(this, cancellationToken);
            return true;
        }
        catch (Exception exception)
            when (exception is ApiException { IsRefused: true } || (KeepsFailing && exception is not OperationCanceledException))
        {
            Error = exception;
            return false;
        }
    }
}
