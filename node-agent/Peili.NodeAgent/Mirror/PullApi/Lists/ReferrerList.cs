namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>The answer to <c>/v2/&lt;name&gt;/referrers/&lt;digest&gt;</c>: an index of manifests.</summary>
internal sealed record ReferrerList(IReadOnlyList<Referrer> Manifests)
{
    public int SchemaVersion { get; } = 2;

    public string MediaType { get; } = MediaTypes.OciIndex;
}
