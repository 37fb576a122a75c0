using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Status.Control;

/// <summary>The operator's methods that every agent has: status, members, zone and address, acquisition and release.</summary>
internal sealed class NodeControl(
    NodeStatus status, ClusterOverlay overlay, Seeds seeds, LayerKeeper layers, IEnumerable<ReleaseStep> releaseSteps,
    HostsKeeper? hosts = null)
{
    public IEnumerable<ControlMethod> ListMethods() =>
    [
        ControlMethod.Create(AgentMethods.Status, AgentMethods.MaxRequest, StatusRequest.Parser, Status),
        ControlMethod.Create(AgentMethods.Members, AgentMethods.MaxRequest, MembersRequest.Parser, Members),
        ControlMethod.Create(AgentMethods.SetNode, AgentMethods.MaxRequest, SetNodeRequest.Parser, SetNode),
        new(AgentMethods.Acquire, AgentMethods.MaxRequest, _ => Task.FromResult<IMessage>(Acquire())),
        new(AgentMethods.Release, AgentMethods.MaxRequest, async body => await ReleaseAsync(ReleaseRequest.Parser.ParseFrom(body))),
    ];

    private StatusReply Status(StatusRequest request)
    {
        seeds.Offer(request.Seeds);
        return status.Read(request);
    }

    private MembersReply Members(MembersRequest request)
    {
        var reply = new MembersReply();
        var members = (overlay.Node?.GetMembers() ?? []).OrderBy(member => member.Name, StringComparer.Ordinal);
        reply.Members.AddRange(members.Select(member => new Member
        {
            Name = member.Name,
            Epoch = member.Epoch,
            StatusVersion = member.Incarnation,
            State = member.State.ToString(),
            Address = member.Address.ToString(),
        }));
        reply.Hash = BitConverter.ToUInt64(SHA256.HashData(reply.ToByteArray()));
        if (reply.Hash == request.Known)
        {
            reply.Members.Clear();
        }

        return reply;
    }

    private SetNodeReply SetNode(SetNodeRequest request)
    {
        if (request.Zone.Any(character => character is <= ' ' or > '~'))
        {
            throw new ArgumentException($"\"{request.Zone}\" is no zone", nameof(request));
        }

        var address = request.Address.Length > 0 ? ParseAddress(request.Address) : null;
        overlay.MoveTo(request.Zone);
        if (address is not null)
        {
            overlay.MoveTo(address);
        }

        return new SetNodeReply();
    }

    private static IPAddress ParseAddress(string text)
    {
        if (!IPAddress.TryParse(text, out var address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))
        {
            throw new ArgumentException($"\"{text}\" is no address of a node", nameof(text));
        }

        return address;
    }

    private AcquireReply Acquire()
    {
        hosts?.Acquire();
        return new AcquireReply();
    }

    private async Task<ReleaseReply> ReleaseAsync(ReleaseRequest request)
    {
        var reply = new ReleaseReply();
        if (request.HandOver)
        {
            hosts?.HandOver();
            return reply;
        }

        reply.Left.AddRange(hosts?.Release() ?? []);
        foreach (var step in releaseSteps.Append(new ReleaseStep("the labels that keep layers", layers.ReleaseAllAsync)))
        {
            if (await step.RunAsync() is { } reason)
            {
                reply.Left.Add($"{step.Subject}: {reason}");
            }
        }

        return reply;
    }
}
