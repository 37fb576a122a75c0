using Peili.AgentApi;
using Peili.AgentApi.Reports.Checks;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Status.Control;

/// <summary>Names the hosts that the agent cannot ask by itself, with the reason.</summary>
internal static class ProbedHostsFinding
{
    private const int MaxHosts = 5;

    /// <summary>Returns the finding for <see cref="HostStates.ProbedHosts"/>.</summary>
    public static CheckFinding Of(IEnumerable<KeyValuePair<string, ProbeReason>> hosts)
    {
        var named = hosts.OrderBy(host => host.Key, StringComparer.Ordinal).Take(MaxHosts).ToList();
        var causes = named.Select(host => $"{host.Key} {Describe(host.Value).Cause}");
        return new CheckFinding
        {
            Reason = nameof(Finding.RegistryProbed),
            Severity = nameof(FindingSeverity.Information),
            Message = $"Pulls of images that the nodes hold wait for containerd's probe, because {string.Join("; ", causes)}",
            Remedy = string.Join(". ", named.Select(host => Describe(host.Value).Remedy).Distinct(StringComparer.Ordinal)),
        };
    }

    private static (string Cause, string Remedy) Describe(ProbeReason reason) => reason switch
    {
        ProbeReason.UnknownHosts => (
            "is not in a hosts.toml that names the agent", "Where the platform allows it, configure the mirror in certs.d"),
        ProbeReason.Rewrite => ("has a rewrite", "Put the prefix into the mirror's URL in place of the rewrite"),
        ProbeReason.Unverified => ("has no verified TLS", "Serve the registry by HTTPS, and name its CA in place of skip_verify"),
        ProbeReason.ResolverReplaced => (
            "may have moved: the agent cannot read the node's current /etc/hosts or /etc/resolv.conf",
            "That needs containerd 1.7, and room to write in its content store and in /var/lib/peili; the agent's debug log has the error"),
        ProbeReason.UnknownAuthority => (
            "has a CA that the agent cannot read, as when links lead out of /etc/ssl/certs",
            "Copy the CA's certificate into /etc/ssl/certs as a file, not a link. Or put it into the registry's directory in certs.d, and "
            + "name it in hosts.toml. On k3s and RKE2, put the ca_file of registries.yaml into agent/etc/containerd of the data directory"),
        ProbeReason.NodeCredentials => (
            "wants credentials that only containerd has", "Move the account from containerd's configuration into a pull secret"),
        ProbeReason.Login => (
            "has its login behind a redirect, without verified TLS, or of another kind", "Name the registry's own HTTPS address"),
        _ => (
            "answers containerd, but not the agent",
            "Give the agent the same proxy (spec.agent.env) and CA; its debug log has the error. "
            + "On k3s and RKE2, put the ca_file of registries.yaml into agent/etc/containerd of the data directory"),
    };
}
