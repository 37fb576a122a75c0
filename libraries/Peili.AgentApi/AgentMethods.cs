namespace Peili.AgentApi;

/// <summary>Where the peer endpoint has what the operator calls, and the bounds of a call.</summary>
public static class AgentMethods
{
    /// <summary>Of <see cref="StatusRequest"/>.</summary>
    public const string Status = "/peili/v1/Status";

    /// <summary>Of <see cref="MembersRequest"/>.</summary>
    public const string Members = "/peili/v1/Members";

    /// <summary>Of <see cref="SetNodeRequest"/>.</summary>
    public const string SetNode = "/peili/v1/SetNode";

    /// <summary>Of <see cref="AcquireRequest"/>.</summary>
    public const string Acquire = "/peili/v1/Acquire";

    /// <summary>Of <see cref="ReleaseRequest"/>.</summary>
    public const string Release = "/peili/v1/Release";

    /// <summary>Of <see cref="WatchRequest"/>.</summary>
    public const string Watch = "/peili/v1/Watch";

    /// <summary>Of <see cref="StageRequest"/>.</summary>
    public const string Stage = "/peili/v1/Stage";

    /// <summary>Of <see cref="PinRequest"/>.</summary>
    public const string Pin = "/peili/v1/Pin";

    /// <summary>Of <see cref="LoadRequest"/>.</summary>
    public const string Load = "/peili/v1/Load";

    /// <summary>Of <see cref="BeginCheckRequest"/>.</summary>
    public const string BeginCheck = "/peili/v1/BeginCheck";

    /// <summary>Of <see cref="EndCheckRequest"/>.</summary>
    public const string EndCheck = "/peili/v1/EndCheck";

    /// <summary>
    /// The header that names the node which a call is for. The agent of another node answers 409, with its own name in this header.
    /// The name is percent-encoded.
    /// </summary>
    public const string NodeHeader = "Peili-Node";

    /// <summary>The most seeds of a <see cref="StatusRequest"/>: more than any start needs to meet one that lives.</summary>
    public const int MaxSeeds = 20;

    /// <summary>The most images of a <see cref="StageRequest"/>.</summary>
    public const int MaxStagedImages = 1000;

    /// <summary>The most names of an <see cref="Inventory"/>. A pulled image usually has two: its tag and its digest.</summary>
    public const int MaxInventoryImages = 2000;

    /// <summary>The content type of requests and replies.</summary>
    public const string ContentType = "application/x-protobuf";

    /// <summary>Of a request, in bytes.</summary>
    public const int MaxRequest = 4 * 1024;

    /// <summary>Of a <see cref="WatchRequest"/> or a <see cref="StageRequest"/>, in bytes: a thousand images.</summary>
    public const int MaxWatchRequest = 512 * 1024;

    /// <summary>The size limit of a <see cref="LoadRequest"/> in bytes: 2,000 of the longest names, each with an upload.</summary>
    public const int MaxLoadRequest = 6 * 1024 * 1024;

    /// <summary>Of a reply, in bytes: a table of 60,000 members.</summary>
    public const int MaxReply = 16 * 1024 * 1024;
}
