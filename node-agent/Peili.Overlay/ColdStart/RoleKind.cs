namespace Peili.Overlay.ColdStart;

/// <summary>A member's role in the fetch of a blob.</summary>
public enum RoleKind
{
    /// <summary>No tracker could be asked, or the time was over: this node goes upstream, as it would without Peili.</summary>
    None = 0,

    /// <summary>This node fetches from upstream; others stream from it while it does.</summary>
    Origin = 1,

    /// <summary>This node streams from one of the candidates, while they fetch or from what they hold.</summary>
    Child = 2,

    /// <summary>An escape is refused. To any other question: origins keep failing, so this node goes upstream on its own.</summary>
    Denied = 3,
}
