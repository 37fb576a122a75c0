using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Agents;

namespace Peili.Operator.Loading;

/// <summary>Sends each agent its list of loaded images, until its status shows that list.</summary>
internal sealed class LoadRequests(AgentReports reports, AgentAddresses addresses, AgentClient agents, TimeProvider time)
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly ListSender<LoadRequest> _sender = new(reports, addresses.Of, agents.LoadAsync, s_retryInterval, time);

    /// <summary>The time after which to send again; null if all agents that respond have their lists.</summary>
    public TimeSpan? RepeatAfter { get; private set; }

    /// <summary>Returns the error of the last call to a node; null if it succeeded.</summary>
    public string? ErrorOf(string node) => _sender.FailureOf(node)?.Message;

    public async Task SendAsync(LoadPlan plan, IReadOnlyList<LoadNode> nodes, CancellationToken cancellationToken)
    {
        var involved = plan.Involved.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var shared = new Dictionary<LoadedImagesSpec, LoadRequest>();
        var reachable = nodes.Where(node => node.IsReachable).ToDictionary(node => node.Name, StringComparer.Ordinal);
        _sender.Retain(reachable.ContainsKey);
        RepeatAfter = await _sender.SendAsync([.. reachable.Values.Select(ListFor)], cancellationToken);

        NodeList<LoadRequest> ListFor(LoadNode node)
        {
            var request = involved.Contains(node.Name) ? RequestOf(plan, node) : SharedRequestOf(node);
            return new(node.Node, request, request.Version, node.Status.Version);
        }

        LoadRequest SharedRequestOf(LoadNode node) =>
            shared.TryGetValue(node.Limits, out var known) ? known : shared[node.Limits] = RequestOf(plan, node);
    }

    private static LoadRequest RequestOf(LoadPlan plan, LoadNode node)
    {
        var request = new LoadRequest { Images = { plan.EntriesFor(node) } };
        request.Version = request.Images.Count == 0 ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(request.ToByteArray()));
        return request;
    }
}
