namespace Peili.Fetching.Tests.Resolving;

/// <summary>What happens to the packets to a host.</summary>
public enum Reachability
{
    Open,
    Rejected,
    Dropped,
    BadHandshake,
}
