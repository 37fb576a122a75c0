namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>Chooses the answer that decides a pull, if no host has the content and some have failed. Does no I/O.</summary>
/// <remarks>
/// containerd passes a host that lacks an image or rejects its account, so the last host usually decides. But the registry may be an
/// earlier host, in front of one that never works: k3s writes such files, and a firewall has the same effect.
/// </remarks>
internal static class HostVerdict
{
    /// <summary>Returns the deciding answer; null while that depends on a pending one.</summary>
    public static HostAnswer? Decide(IReadOnlyList<HostHistory> hosts)
    {
        var last = hosts[^1];
        if (!last.IsFailing)
        {
            return Qualify(last, hosts);
        }

        if (FindStandingRefusal(hosts) is { } refusing)
        {
            return Qualify(refusing, hosts);
        }

        if (hosts.Any(host => host.Answer is null))
        {
            return null;
        }

        // The registry works and never had this repository, as for an imported image.
        if (FindLastAnswer(hosts) is { Answer.Outcome: HostOutcome.Missing, HasWorkedHere: true } lacking)
        {
            return lacking.Answer with { HasFailedHostBehind = true };
        }

        var failures = hosts.Where(host => host.IsFailing).Select(host => host.Answer!.Message);
        return last.Answer! with { Message = string.Join("; ", failures) };
    }

    /// <summary>Returns the host whose refusal counts although the hosts behind it fail; null if there is none.</summary>
    private static HostHistory? FindStandingRefusal(IReadOnlyList<HostHistory> hosts)
    {
        if (hosts.FirstOrDefault(host => host.Answer is { IsBlockedByPolicy: true }) is { } blocking)
        {
            return blocking;
        }

        // Some registries answer 404 to an account that may not see a repository.
        return hosts.LastOrDefault(host => IsRefusal(host) && !HasWorkingFailureBehind(host, hosts));
    }

    private static bool IsRefusal(HostHistory host) =>
        host.Answer?.Outcome == HostOutcome.Refused || (host.Answer?.Outcome == HostOutcome.Missing && host.HasServed);

    private static HostHistory? FindLastAnswer(IReadOnlyList<HostHistory> hosts) =>
        hosts.Any(host => host.IsFailing && host.HasWorked) ? null : hosts.LastOrDefault(host => !host.IsFailing);

    private static bool HasWorkingFailureBehind(HostHistory host, IReadOnlyList<HostHistory> hosts) =>
        hosts.SkipWhile(other => !ReferenceEquals(other, host)).Any(other => other.IsFailing && other.HasWorked);

    /// <summary>A host that never had the repository refuses it to everybody. That says nothing while the usual host fails.</summary>
    private static HostAnswer Qualify(HostHistory host, IReadOnlyList<HostHistory> hosts)
    {
        var isBystander = !host.HasServed && hosts.Any(other => other.IsFailing && other.HasWorked);
        return isBystander ? host.Answer! with { IsTentative = true } : host.Answer!;
    }
}
