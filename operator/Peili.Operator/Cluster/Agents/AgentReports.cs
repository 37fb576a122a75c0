using System.Collections.Concurrent;
using System.Collections.Immutable;
using Peili.AgentApi;

namespace Peili.Operator.Cluster.Agents;

/// <summary>What the agents answered last, and how they see each other.</summary>
internal sealed class AgentReports
{
    private readonly ConcurrentDictionary<string, AgentReport> _reports = new(StringComparer.Ordinal);
    private volatile ImmutableDictionary<string, Member> _members = ImmutableDictionary<string, Member>.Empty;

    public AgentReports() => Pool = new ImagePool(ListImages);

    /// <summary>Shares equal images between the reports.</summary>
    public ImagePool Pool { get; }

    /// <summary>Told the node's name when something about its agent changed.</summary>
    public Action<string>? Changed { get; set; }

    /// <summary>Raised when an agent was asked for the first time, and when it begins or ceases to answer.</summary>
    public Action<string>? ReachabilityChanged { get; set; }

    /// <summary>Raised when a node's outages of upstream registries, or the registries of its images, have changed.</summary>
    public Action? OutagesChanged { get; set; }

    /// <summary>Raised when a node's sandbox image or its copies of the images for new nodes have changed.</summary>
    public Action? BootstrapChanged { get; set; }

    /// <summary>The members as one of the agents sees them, by node name.</summary>
    public IReadOnlyDictionary<string, Member> Members => _members;

    /// <summary>Of how many nodes something is known.</summary>
    public int Count => _reports.Count;

    /// <summary>Everything that is known, by node name.</summary>
    public IEnumerable<KeyValuePair<string, AgentReport>> All => _reports;

    /// <summary>What is known of the agent of this node; null for nothing.</summary>
    public AgentReport? Of(string node) => _reports.GetValueOrDefault(node);

    /// <summary>Takes an answer, or that there was none.</summary>
    public void Set(string node, AgentReport report)
    {
        var before = Of(node);
        _reports[node] = report;
        Changed?.Invoke(node);
        if (before?.IsReachable != report.IsReachable)
        {
            ReachabilityChanged?.Invoke(node);
        }

        // The first report replaces what the node's stored status has.
        if (before is null || !before.Outages.SequenceEqual(report.Outages)
            || !Equals(before.Reply?.ImageRegistries, report.Reply?.ImageRegistries))
        {
            OutagesChanged?.Invoke();
        }

        if (before?.Reply?.SandboxImage != report.Reply?.SandboxImage
            || !Equals(before?.Reply?.BootstrapImages, report.Reply?.BootstrapImages))
        {
            BootstrapChanged?.Invoke();
        }
    }

    /// <summary>Forgets a node that has no agent any more.</summary>
    public void Remove(string node) => _reports.TryRemove(node, out _);

    /// <summary>Takes a new member table; of whom it tells something else than before the node is told of.</summary>
    public void SetMembers(IEnumerable<Member> members)
    {
        var before = _members;
        _members = members.ToImmutableDictionary(member => member.Name, StringComparer.Ordinal);
        foreach (var name in before.Keys.Union(_members.Keys).Where(name => before.GetValueOrDefault(name)?.State != _members.GetValueOrDefault(name)?.State))
        {
            Changed?.Invoke(name);
        }
    }

    private IEnumerable<HeldImage> ListImages() =>
        _reports.SelectMany(report => report.Value.Inventory?.Images ?? report.Value.Images.Select(listed => listed.Image));
}
