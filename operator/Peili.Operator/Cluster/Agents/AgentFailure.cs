using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Peili.AgentApi;
using Peili.AgentApi.Security;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Translates a failed call to an agent into a cause that an administrator can act on.</summary>
internal static class AgentFailure
{
    /// <summary>Returns true if the call has failed although something took its connection, which rules out a closed port.</summary>
    public static bool HasConnected(AgentUnreachableException exception) =>
        exception.InnerException
            is not (OperationCanceledException or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError });

    public static string Describe(AgentUnreachableException exception, IPEndPoint agent) => exception.InnerException switch
    {
        null => exception.Message,
        OperationCanceledException => $"calls to {agent} time out: the node is down or overloaded, or a firewall drops the packets",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError, InnerException: SocketException socket } =>
            socket.SocketErrorCode == SocketError.ConnectionRefused
                ? $"nothing listens on {agent}, or a firewall rejects the connection"
                : $"the operator's pod has no route to {agent}",
        HttpRequestException { InnerException: CertificateNotYetValidException early } =>
            $"{early.Message}: set the clocks of the nodes, as by NTP",
        HttpRequestException { InnerException: AuthenticationException } =>
            $"the TLS handshake with {agent} fails: another program has the port (see spec.ports.peer), "
            + "or the agent's certificate has expired or is from another CA (see Secret peili-agent)",
        _ => $"{agent} closes the connection: the agent is stopping, or rejects the operator's certificate because its clock is wrong "
            + "or it has not loaded the current Secret peili-agent",
    };
}
