using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// Chooses the hosts that a check without a pull's credentials asks. A mirror with a login refuses it, and the hosts behind that mirror
/// must not learn internal names.
/// </summary>
internal sealed class AnonymousCheckScope(GrantStore store, HostSequence hosts, TimeProvider time)
{
    /// <summary>Returns true if the hosts to ask depend on the one that served the pull.</summary>
    public bool NeedsServingHost(ProbeRequest request) => hosts.UrlsOf(request).Count > 1;

    /// <summary>Returns the URL of the host at which the check stops early; null if it asks all hosts.</summary>
    /// <param name="request">The request to check.</param>
    /// <param name="servedBy">The host that served the pull. Defaults to the last that has served the repository, else the first.</param>
    public string? FindLastHost(ProbeRequest request, string? servedBy = null)
    {
        var urls = hosts.UrlsOf(request);
        if (urls.Count == 0)
        {
            return null;
        }

        var served = store.Get(request.Repository).FindHosts(time.GetUtcNow());
        var last = servedBy ?? urls.FindLast(served.Contains) ?? urls[0];
        return last == urls[^1] ? null : last;
    }
}
