using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Loading;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Staging;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Control;

/// <summary>What the operator asks and orders, on the peer listener. Nobody else may: not other agents, and nobody at all with --insecure.</summary>
internal sealed partial class ControlEndpoint(
    NodeStatus status,
    WatchedImages images,
    InventoryReport inventory,
    ImageStager stager,
    LoadKeeper loading,
    RegistryOnlyImages registryOnly,
    ClusterOverlay overlay,
    LayerKeeper layers,
    TimeProvider time,
    ILogger<ControlEndpoint> logger,
    HostsKeeper? hosts = null)
{
    /// <summary>Whether the path is one of these methods.</summary>
    public static bool Has(PathString path) => path.Value is AgentMethods.Status or AgentMethods.Members or AgentMethods.SetNode
        or AgentMethods.Acquire or AgentMethods.Release or AgentMethods.Watch or AgentMethods.Stage or AgentMethods.Load;

    public async Task HandleAsync(HttpContext http)
    {
        if (http.Connection.ClientCertificate is not { } certificate || PeerIdentity.RoleOf(certificate) != PeerRole.Operator)
        {
            http.Response.StatusCode = (int)HttpStatusCode.Forbidden;
            return;
        }

        if (!ProtobufBody.IsPost(http, 0, MaxLengthOf(http.Request.Path.Value!), out var length))
        {
            return;
        }

        if (await ProtobufBody.ReadAsync(http, length, time) is not { } body)
        {
            http.Abort();
            return;
        }

        try
        {
            await ProtobufBody.WriteAsync(http, (await AnswerAsync(http.Request.Path.Value!, body)).ToByteArray(), time);
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or ArgumentException)
        {
            http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            LogFailed(http.Request.Path.Value!, exception.Message);
            http.Response.StatusCode = (int)HttpStatusCode.InternalServerError;
        }
    }

    private static int MaxLengthOf(string method) => method switch
    {
        AgentMethods.Load => AgentMethods.MaxLoadRequest,
        AgentMethods.Watch or AgentMethods.Stage => AgentMethods.MaxWatchRequest,
        _ => AgentMethods.MaxRequest,
    };

    private async Task<IMessage> AnswerAsync(string method, byte[] body) => method switch
    {
        AgentMethods.Status => Status(StatusRequest.Parser.ParseFrom(body)),
        AgentMethods.Members => Members(MembersRequest.Parser.ParseFrom(body)),
        AgentMethods.SetNode => SetNode(SetNodeRequest.Parser.ParseFrom(body)),
        AgentMethods.Acquire => Acquire(),
        AgentMethods.Watch => images.Watch(WatchRequest.Parser.ParseFrom(body)),
        AgentMethods.Stage => Stage(StageRequest.Parser.ParseFrom(body)),
        AgentMethods.Load => await loading.LoadAsync(LoadRequest.Parser.ParseFrom(body)),
        _ => await ReleaseAsync(),
    };

    private StatusReply Status(StatusRequest request)
    {
        var reply = status.Read();
        reply.Inventory = inventory.Answer(request);
        return reply;
    }

    private StageReply Stage(StageRequest request)
    {
        registryOnly.Set(request.RegistryOnly.Select(ImageReference.Normalize));
        return stager.Stage(request);
    }

    private MembersReply Members(MembersRequest request)
    {
        var reply = new MembersReply();
        reply.Members.AddRange((overlay.Node?.GetMembers() ?? []).OrderBy(member => member.Name, StringComparer.Ordinal).Select(member => new Member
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

        overlay.MoveTo(request.Zone);
        return new SetNodeReply();
    }

    private AcquireReply Acquire()
    {
        hosts?.Acquire();
        return new AcquireReply();
    }

    private async Task<ReleaseReply> ReleaseAsync()
    {
        var reply = new ReleaseReply();
        reply.Left.AddRange(hosts?.Release() ?? []);
        if (await stager.ReleaseAllAsync() is { } failure)
        {
            reply.Left.Add($"the leases of staged images: {failure}");
        }

        if (await loading.ReleaseAllAsync() is { } reason)
        {
            reply.Left.Add($"the pins of loaded images: {reason}");
        }

        if (await layers.ReleaseAllAsync() is { } error)
        {
            reply.Left.Add($"the labels that keep layers: {error}");
        }

        return reply;
    }

    [LoggerMessage(EventId = 140, Level = LogLevel.Error, Message = "{Method} failed: {Reason}")]
    private partial void LogFailed(string method, string reason);
}
