using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// With <c>Verified</c>, keeps an agent before 0.4.0 from resolving a private image through this node. In an outage such an agent
/// would give the image to every pod.
/// </summary>
internal sealed partial class OldAgentGuard(
    AgentOptions options, GrantStore store, GrantStatistics statistics, ILogger<OldAgentGuard> logger)
{
    /// <summary>Only every so many refusals are logged.</summary>
    private const int LogInterval = 100;

    /// <summary>Returns the refusal of a peer's request; null if it is allowed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="hasName">True if this node has the content from the repository of the request.</param>
    public Answer? Check(MirrorRequest request, bool hasName)
    {
        var content = request.Content;
        var resolves = request.Kind == RequestKind.Tag || (request.Kind == RequestKind.Manifest && request.IsHead);
        var checksGrants = request.Http.Request.Headers.ContainsKey(NameHeaders.ChecksGrants);
        if (options.PrivateImages != PrivateImages.Verified || !resolves || checksGrants)
        {
            return null;
        }

        if (hasName && (store.Get(content.QualifiedRepository).IsPublic() || statistics.IsListed(content.QualifiedRepository)))
        {
            return null;
        }

        if (statistics.CountOldAgentRefusal() % LogInterval == 1)
        {
            LogRefused(request.Http.Connection.RemoteIpAddress?.ToString(), content.QualifiedRepository);
        }

        return new Answer(RequestOutcome.Refused, RegistryError.Unknown(content.Path, "an agent before 0.4.0 cannot check grants"));
    }

    [LoggerMessage(
        EventId = 524,
        Level = LogLevel.Warning,
        Message = "The agent at {Address} is older than 0.4.0 and cannot check grants, so it may not resolve {Repository}. Upgrade it")]
    private partial void LogRefused(string? address, string repository);
}
