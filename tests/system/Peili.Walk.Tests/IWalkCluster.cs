using Peili.LocalCluster.Processes;

namespace Peili.Walk.Tests;

/// <summary>A cluster that its distribution's own installer sets up. Disposing removes it, also after a failed start.</summary>
internal interface IWalkCluster : IAsyncDisposable
{
    /// <summary>The flavor that Peili must detect.</summary>
    string Flavor { get; }

    /// <summary>The names of the nodes, the control plane first.</summary>
    IReadOnlyList<string> Nodes { get; }

    /// <summary>True if containerd's configuration keeps a node from mirroring.</summary>
    bool NeedsRemedy { get; }

    /// <summary>The folder of containerd's hosts files.</summary>
    string HostsFolder { get; }

    /// <summary>The name under which the nodes reach the site's registry by HTTPS. Valid after the start.</summary>
    string Registry { get; }

    /// <summary>Sets the cluster up. Returns the administrator's kubeconfig, for programs of this machine.</summary>
    Task<string> StartAsync();

    /// <summary>Runs a shell script on a node, as root.</summary>
    Task<CommandResult> RunAsync(string node, string script);

    /// <summary>Shuts a node down, and starts it again.</summary>
    Task RebootAsync(string node);

    /// <summary>Returns the logs of a node's containerd and kubelet, or the reason why they cannot be read.</summary>
    Task<string> ReadLogsAsync(string node);
}
