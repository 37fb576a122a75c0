namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>What the grants allow one pull.</summary>
/// <param name="Access">Whether it has a grant.</param>
internal sealed record Permit(Access Access)
{
    /// <summary>The grant that opens the whole repository; null if there is none.</summary>
    public GrantKey? Key { get; init; }

    /// <summary>The image, if the grant opens no other one.</summary>
    public Digest? Image { get; init; }

    public bool IsGranted => Access >= Access.Granted;
}
