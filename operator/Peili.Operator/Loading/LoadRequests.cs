using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Agents;

namespace Peili.Operator.Loading;

/// <summary>Sends each agent its list of loaded images, until its status shows that list.</summary>
internal sealed class LoadRequests(AgentAddresses addresses, AgentClient agents, TimeProvider time)
{
    private const int MaxConcurrentCalls = 32;

    private static readonly TimeSpan s_repeat = TimeSpan.FromSeconds(10);

    private Dictionary<string, Call> _calls = new(StringComparer.Ordinal);

    /// <summary>The time after which to send again; null if the reports of all agents that respond show their lists.</summary>
    public TimeSpan? RepeatAfter { get; private set; }

    /// <summary>Returns the error of the last call to a node; null if it succeeded.</summary>
    public string? ErrorOf(string node) => _calls.GetValueOrDefault(node)?.Error;

    public async Task SendAsync(LoadPlan plan, IReadOnlyList<LoadNode> nodes, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var involved = plan.Involved.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var shared = new Dictionary<LoadedImagesSpec, LoadRequest>();
        var calls = new Dictionary<string, Call>(StringComparer.Ordinal);
        var due = new List<(LoadNode Node, LoadRequest Request, Call Call)>();
        RepeatAfter = null;
        foreach (var node in nodes.Where(node => node.IsReachable))
        {
            var request = involved.Contains(node.Name) ? RequestOf(plan, node) : SharedRequestOf(node);

            // The report may be older than the last call, so it counts only if that call had the same list.
            var call = _calls.GetValueOrDefault(node.Name) ?? new Call(node.Status.Version, DateTimeOffset.MinValue);
            var isInDoubt = call.Error is not null || node.Status.Version != request.Version;
            if (call.Version != request.Version || isInDoubt)
            {
                RepeatAfter = s_repeat;
            }

            if (call.Version != request.Version || (isInDoubt && now - call.At >= s_repeat))
            {
                call = new Call(request.Version, now);
                due.Add((node, request, call));
            }

            calls[node.Name] = call;
        }

        _calls = calls;
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentCalls, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(due, options, async (item, token) => item.Call.Error = await CallAsync(item.Node, item.Request, token));

        LoadRequest SharedRequestOf(LoadNode node) =>
            shared.TryGetValue(node.Limits, out var known) ? known : shared[node.Limits] = RequestOf(plan, node);
    }

    private static LoadRequest RequestOf(LoadPlan plan, LoadNode node)
    {
        var request = new LoadRequest { Images = { plan.EntriesFor(node) } };
        request.Version = request.Images.Count == 0 ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(request.ToByteArray()));
        return request;
    }

    private async Task<string?> CallAsync(LoadNode node, LoadRequest request, CancellationToken cancellationToken)
    {
        if (addresses.Of(node.Node) is not { } agent)
        {
            return "the node has no address";
        }

        try
        {
            await agents.LoadAsync(agent, request, cancellationToken);
            return null;
        }
        catch (AgentUnreachableException failure)
        {
            return failure.Message;
        }
    }

    private sealed record Call(ulong Version, DateTimeOffset At)
    {
        public string? Error { get; set; }
    }
}
