using Peili.AgentApi;

namespace Peili.NodeAgent.Status.Control;

/// <summary>A feature's part of the status that the operator reads.</summary>
internal interface IStatusSource
{
    /// <summary>Adds the fields whose changes are announced to the members. It is called every few seconds.</summary>
    void AddEssentials(StatusReply status);

    /// <summary>Adds the fields that are computed only for a request of the operator.</summary>
    void AddDetails(StatusRequest request, StatusReply status)
    {
    }

    /// <summary>Returns true once for each change of those details that the operator must read.</summary>
    bool TryAnnounce() => false;
}
