using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>The repositories on a node, by who gets them in an outage with <c>privateImages: Verified</c>.</summary>
public sealed record GrantsStatus
{
    /// <summary>Number of repositories that a pod on this node gets without a pull secret.</summary>
    [Range(0, int.MaxValue)]
    public int Everybody { get; init; }

    /// <summary>Number of repositories that have grants for certain credentials.</summary>
    [Range(0, int.MaxValue)]
    public int Credentials { get; init; }

    /// <summary>Number of repositories without any grant.</summary>
    [Range(0, int.MaxValue)]
    public int None { get; init; }

    /// <summary>Names of repositories without any grant, except that of the sandbox image. At most 10.</summary>
    [Items(10)]
    [Length(512)]
    public IReadOnlyList<string> WithoutGrant
    {
        get;
        init => field = [.. Bounded.List(value, 10).Select(name => Bounded.Text(name, 512))];
    } = [];

    /// <summary>
    /// Images that nodes hold, but refused to a pull on this node in the last ten minutes, because it had no grant. At most 10.
    /// </summary>
    [Items(10)]
    [Length(512)]
    public IReadOnlyList<string> RefusedImages
    {
        get;
        init => field = [.. Bounded.List(value, 10).Select(name => Bounded.Text(name, 512))];
    } = [];

    /// <summary>Number of pulls that the nodes resolved without a grant since the agent started. Verified refuses such pulls.</summary>
    [Range(0, RangeAttribute.SafeInteger)]
    public long UnverifiedPulls { get; init; }
}
