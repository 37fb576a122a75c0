using System.Net;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Status.Control;

/// <summary>What the operator asks and orders, on the peer listener. Nobody else may: not other agents, and nobody at all with --insecure.</summary>
internal sealed partial class ControlEndpoint(
    AgentOptions options, NodeControl node, IEnumerable<ControlMethod> featureMethods, TimeProvider time, ILogger<ControlEndpoint> logger)
{
    private readonly Dictionary<string, ControlMethod> _methods =
        node.ListMethods().Concat(featureMethods).ToDictionary(method => method.Path, StringComparer.Ordinal);

    /// <summary>Returns true if the request calls one of the methods.</summary>
    public bool Has(HttpRequest request) => request.Path.Value is { } path && _methods.ContainsKey(path);

    public async Task HandleAsync(HttpContext http)
    {
        if (http.Connection.ClientCertificate is not { } certificate || PeerIdentity.RoleOf(certificate) != PeerRole.Operator)
        {
            http.Response.StatusCode = (int)HttpStatusCode.Forbidden;
            return;
        }

        if (IsForOtherNode(http.Request))
        {
            http.Response.StatusCode = (int)HttpStatusCode.Conflict;
            http.Response.Headers[AgentMethods.NodeHeader] = Uri.EscapeDataString(options.NodeName);
            return;
        }

        var method = _methods[http.Request.Path.Value!];
        if (!ProtobufBody.IsPost(http, 0, method.MaxRequestLength, out var length))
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
            await ProtobufBody.WriteAsync(http, (await method.AnswerAsync(body)).ToByteArray(), time);
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or ArgumentException)
        {
            http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            LogFailed(method.Path, exception.Message);
            http.Response.StatusCode = (int)HttpStatusCode.InternalServerError;
        }
    }

    private bool IsForOtherNode(HttpRequest request)
    {
        var name = request.Headers[AgentMethods.NodeHeader].ToString();
        return name.Length > 0 && Uri.UnescapeDataString(name) != options.NodeName;
    }

    [LoggerMessage(EventId = 140, Level = LogLevel.Error, Message = "{Method} failed: {Reason}")]
    private partial void LogFailed(string method, string reason);
}
