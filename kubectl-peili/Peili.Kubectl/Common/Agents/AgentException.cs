using System.Net;

namespace Peili.Kubectl.Common.Agents;

/// <summary>An agent could not be asked; the message says which, and why.</summary>
internal sealed class AgentException(string message, Exception? innerException = null) : IOException(message, innerException)
{
    /// <summary>True if the connection has failed, or the agent asks for another attempt.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The status of the agent's refusal; null if it has not responded.</summary>
    public HttpStatusCode? StatusCode { get; init; }
}
