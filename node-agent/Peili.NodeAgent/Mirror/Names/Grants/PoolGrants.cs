using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// The grants that say "in this pool, a pod without secrets can pull this repository". Each of their two sources has its own, because
/// containerd knows nothing of kubelet's credential providers, and its refusal must not end their grant.
/// </summary>
internal sealed class PoolGrants(AgentOptions options, GrantUpdates updates, TimeProvider time)
{
    /// <summary>The key of containerd's own account, headers and client certificates.</summary>
    public GrantKey NodeAccount { get; } = GrantKey.Of(GrantKind.NodeAccount, options.Pool);

    /// <summary>The key of kubelet's credential providers.</summary>
    public GrantKey Provider { get; } = GrantKey.Of(GrantKind.Provider, options.Pool);

    /// <summary>Returns true if the options let every pull have a repository. With Refuse, only the public images count.</summary>
    public bool IsListed(string repository) => RepositoryPrefix.AnyMatches(options.PublicImages, repository)
        || (options.PrivateImages != PrivateImages.Refuse && RepositoryPrefix.AnyMatches(options.Upstream.NodeCredentials, repository));

    /// <summary>Returns true if a repository is public, listed, or open through containerd's own credentials.</summary>
    public bool IsOpen(GrantList list) => list.IsPublic() || IsListed(list.Repository) || list.FindValid(NodeAccount.Id) is not null;

    /// <summary>Returns true if a pod of this pool needs no secret for a repository.</summary>
    public bool IsOpenToPods(GrantList list) => IsOpen(list) || list.FindValid(Provider.Id) is not null;

    /// <summary>Returns the key of a valid grant of this pool; null if there is none.</summary>
    public GrantKey? FindKey(GrantList list) => Array.Find([NodeAccount, Provider], key => list.FindValid(key.Id) is not null);

    /// <summary>Returns the key of a secret that counts in this pool only, because the node added headers or a certificate.</summary>
    public GrantKey Restrict(GrantKey secret) => secret with { Id = Restrict(secret.Id), Alias = Restrict(secret.Alias) };

    /// <summary>Returns the keys under which a pull of this pool can have a grant for its credentials.</summary>
    public GrantKey[] KeysOf(GrantKey credentials) => credentials == GrantKey.Public ? [credentials] : [credentials, Restrict(credentials)];

    /// <summary>Returns true if only a pod can tell whether a repository needs a secret, and none has tried in the last day.</summary>
    public bool NeedsProviderCheck(GrantList list) => !IsOpen(list) && list.CheckedAt > 0 && list.NeedsResult(Provider, time.GetUtcNow());

    /// <summary>Records whether the registry has given an image of a repository to a pod without secrets.</summary>
    public Task RecordProviderAsync(string repository, bool isAccepted, CancellationToken cancellationToken) =>
        RecordAsync(repository, Provider, isAccepted, cancellationToken);

    /// <summary>Records the registry's answer on all holders. A result that they know costs one exchange a day.</summary>
    public async Task RecordAsync(string repository, GrantKey key, bool isAccepted, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (!isAccepted && await updates.ReadLatestAsync(repository, cancellationToken) is var list && list.FindValid(key.Id) is not null)
        {
            await updates.SendRevocationAsync(list.WithResult(key, isAccepted, now), cancellationToken);
            return;
        }

        bool HasResult(GrantList known) => !known.NeedsResult(key, now) && known.Find(key.Id)!.IsValid() == isAccepted;
        await updates.ApplyAsync(repository, known => HasResult(known) ? known : known.WithResult(key, isAccepted, now), cancellationToken);
    }

    private ByteString Restrict(ByteString hash) => ByteString.CopyFrom(HMACSHA256.HashData(NodeAccount.Id.Span, hash.Span));
}
