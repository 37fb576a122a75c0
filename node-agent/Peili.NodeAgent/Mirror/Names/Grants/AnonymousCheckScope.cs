using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Chooses the hosts that the anonymous check asks. A mirror with a login refuses it, and the hosts behind that mirror must not learn
/// internal names. With Verified it asks them all, because a public image needs its grant.
/// </summary>
internal sealed class AnonymousCheckScope(AgentOptions options, GrantStore store, HostSequence hosts, TimeProvider time)
{
    private bool AsksAllHosts => options.PrivateImages == PrivateImages.Verified;

    /// <summary>Returns true if the daily check is due, or if the last one omitted hosts that this node asks.</summary>
    public bool IsDue(GrantList list) => list.NeedsCheck(time.GetUtcNow()) || (AsksAllHosts && list.FullyCheckedAt < list.CheckedAt);

    /// <summary>Returns true if the hosts to ask depend on the one that served the pull.</summary>
    public bool NeedsServingHost(ProbeRequest request) => !AsksAllHosts && hosts.UrlsOf(request).Count > 1;

    /// <summary>Returns the URL of the host at which the check stops early; null if it asks all hosts.</summary>
    /// <param name="request">The request to check.</param>
    /// <param name="servedBy">The host that served the pull. Defaults to the last that has served the repository, else the first.</param>
    public string? FindLastHost(ProbeRequest request, string? servedBy = null)
    {
        var urls = hosts.UrlsOf(request);
        if (AsksAllHosts || urls.Count == 0)
        {
            return null;
        }

        var served = store.Get(request.Repository).FindHosts(time.GetUtcNow());
        var last = servedBy ?? urls.FindLast(served.Contains) ?? urls[0];
        return last == urls[^1] ? null : last;
    }
}
