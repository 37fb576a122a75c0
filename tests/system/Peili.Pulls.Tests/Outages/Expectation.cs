using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

#pragma warning disable MA0048 // A table, its input and its output.
/// <summary>The agent's settings.</summary>
public enum Policy
{
    Default,
    RefusePrivateImages,
    ServePrivateImages,
    NeverResolveTags,
    AlwaysResolveTags,
}

/// <summary>The correct result of a pull on a node with an agent.</summary>
public enum Outcome
{
    SameAsControl,
    Failure,
    HeldImage,

    /// <summary>The agent cannot observe the outage, or the registry named an image that no node holds.</summary>
    FailureOrHeldImage,
}

/// <summary>The table of docs/outages.md, for a situation.</summary>
internal static class Expectation
{
    /// <summary>Predicts the pull without an agent. Each comparison checks the prediction against the real control.</summary>
    public static bool ControlSucceeds(Situation situation) =>
        MirrorHasImage(situation) || (situation.Fault is null && !IsRefused(situation));

    public static Outcome Of(Situation situation, Policy policy)
    {
        // The holders have the default. So they refuse a private image to a pull without a grant, whatever the asker's policy is.
        if (policy == Policy.AlwaysResolveTags && situation is { IsHeld: true, Access: Access.Public })
        {
            return Outcome.HeldImage;
        }

        if (ControlSucceeds(situation))
        {
            return Outcome.SameAsControl;
        }

        if (IsRefused(situation) || !situation.IsHeld)
        {
            return Outcome.Failure;
        }

        if (Resolves(situation))
        {
            return situation is { Change: Change.TagMoved, ByDigest: false } ? Outcome.FailureOrHeldImage : Outcome.HeldImage;
        }

        if (policy == Policy.RefusePrivateImages || (policy == Policy.NeverResolveTags && !situation.ByDigest) || !HasAccess(situation))
        {
            return Outcome.Failure;
        }

        return IsHiddenFromAgent(situation) ? Outcome.FailureOrHeldImage : Outcome.HeldImage;
    }

    private static bool HasAccess(Situation situation) => situation.Access is Access.Public or Access.PrivateWithSecret;

    private static bool MirrorHasImage(Situation situation) => situation is { Access: Access.Public }
        and ({ Mirror: Mirror.Stale } or { Mirror: Mirror.Current, Change: Change.None or Change.TagMoved });

    /// <summary>True if the registry answers 401, 403 or 404 before the pull reaches the fault.</summary>
    private static bool IsRefused(Situation situation) =>
        !HasAccess(situation) || situation.Change == Change.Blocked
            ? situation.Fault is null or { Step: > Step.Token }
            : situation is { Change: Change.Deleted, Fault: null or { Step: > Step.Manifest } };

    /// <summary>True if containerd resolves the reference at the registry in spite of the fault.</summary>
    private static bool Resolves(Situation situation) => situation is { Fault.Step: Step.Blob }
        or ({ Fault.Step: Step.ManifestDownload }
            and ({ Behavior.Head: HeadAnswer.Complete } or { Behavior.Head: HeadAnswer.NoDigest, ByDigest: true }));

    private static bool IsHiddenFromAgent(Situation situation) => situation switch
    {
        // Only a GET of the manifest reaches the fault. A probe must not send one, because rate limits count it.
        { Fault.Step: Step.ManifestDownload } or { Fault.Step: Step.StoredManifest, Behavior.Head: HeadAnswer.NotAllowed } => true,

        // Only the token's path on the registry's own host has the page. A web server that refuses anonymous clients does the same.
        { Fault: { Step: Step.Token, Failure: Failure.Page403 or Failure.Page404 }, Behavior.Authentication: Authentication.OwnTokens } =>
            true,

        // The agent follows a registry to another host only by HTTPS.
        {
            Fault: { Step: Step.Token or Step.Redirect, Failure: Failure.Page403 or Failure.Page404 },
            Behavior.Transport: Transport.PlainHttp,
        } => true,

        // The agent has no way to the registry, and containerd reports a status without its content type.
        { Behavior.Route: Route.ContainerdProxy or Route.NoClusterDns } =>
            situation is { Fault.Failure: Failure.Page403 or Failure.Page404 } or { MirrorFailure: Failure.Page403 },
        _ => false,
    };
}
#pragma warning restore MA0048
