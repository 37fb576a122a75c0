namespace Peili.Crds;

/// <summary>How moved tags are handled.</summary>
public enum MovedTags
{
    /// <summary>Every node pulls the new image.</summary>
    Follow,

    /// <summary>Nodes keep their image.</summary>
    Ignore,
}
