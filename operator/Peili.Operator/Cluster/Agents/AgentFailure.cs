using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Peili.AgentApi;
using Peili.AgentApi.Security;
using Peili.Shared;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Translates a failed call to an agent into a cause that an administrator can act on.</summary>
internal static class AgentFailure
{
    /// <summary>Returns true if the call has failed although something took its connection, which rules out a closed port.</summary>
    public static bool HasConnected(AgentUnreachableException exception) =>
        exception.InnerException
            is not (OperationCanceledException or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError });

    /// <param name="failure">The failure.</param>
    /// <param name="agent">The address that was called.</param>
    /// <param name="mayBeFirewall">False if the agent may have died. That looks like a firewall, and is far more common.</param>
    public static string Describe(AgentUnreachableException failure, IPEndPoint agent, bool mayBeFirewall = true) =>
        failure.InnerException switch
        {
            null => failure.Message,
            OperationCanceledException when mayBeFirewall =>
                $"calls to {agent} time out: the node is down or overloaded, or a firewall drops the packets",
            OperationCanceledException => $"calls to {agent} time out: the node is down, overloaded or cut off",
            HttpRequestException { InnerException: SocketException { SocketErrorCode: SocketError.ConnectionRefused } } =>
                mayBeFirewall ? $"nothing listens on {agent}, or a firewall rejects the connection" : $"nothing listens on {agent}",
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError, InnerException: SocketException } =>
                $"the operator's pod has no route to {agent}",
            HttpRequestException request when RequestFailures.CauseOf(request) is CertificateNotYetValidException early =>
                $"{early.Message}: set the clocks of the nodes, as by NTP",
            HttpRequestException { InnerException: AuthenticationException } =>
                $"the TLS handshake with {agent} fails: another program has the port (see spec.ports.peer), "
                + "or the agent's certificate has expired or is from another CA (see Secret peili-agent)",
            _ => $"{agent} closes the connection: the agent is stopping, or rejects the operator's certificate because its clock is wrong "
                + "or it has not loaded the current Secret peili-agent",
        };
}
