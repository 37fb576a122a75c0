using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>How a request was answered.</summary>
/// <param name="Outcome">In one word.</param>
/// <param name="Error">What is still to be written; null when the answer went out.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Answer(RequestOutcome Outcome, RegistryError? Error = null)
{
    /// <summary>The client is asked for its credentials, and repeats the request. Only that repetition counts.</summary>
    public static Answer Challenge => new(RequestOutcome.Refused) { IsChallenge = true };

    public bool IsChallenge { get; private init; }

    /// <summary>404: it is not here.</summary>
    public static Answer Missing(RegistryPath path, string reason) => new(RequestOutcome.Miss, RegistryError.Unknown(path, reason));

    /// <summary>404: the registry has to answer this.</summary>
    public static Answer Left(RegistryPath path, string reason) => new(RequestOutcome.LeftToUpstream, RegistryError.Unknown(path, reason));

    /// <summary>The answer that a transfer was.</summary>
    public static Answer Of(TransferOutcome outcome) => new(outcome switch
    {
        TransferOutcome.Complete => RequestOutcome.Hit,
        TransferOutcome.NotFound => RequestOutcome.Miss,
        TransferOutcome.Yielded => RequestOutcome.Redirected,
        TransferOutcome.Declined => RequestOutcome.LeftToUpstream,
        TransferOutcome.ClientGone => RequestOutcome.Abandoned,
        _ => RequestOutcome.Failure,
    });
}
