using Peili.AgentApi;
using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Finds out which pods of this pool have a grant for an image.</summary>
internal sealed class GrantPrediction(
    AgentOptions options, NamesWithoutRegistry loaded, GrantStore store, IGrantExchange exchange, PoolGrants pool)
{
    /// <summary>Returns a rehearsal's result with the grant of its image; unchanged if a pull needs none.</summary>
    public async Task<ImageCopies> AddAsync(ImageCopies copies, ContentRequest request, CancellationToken cancellationToken)
    {
        if (options.PrivateImages != PrivateImages.Verified || loaded.HasNoRegistry(request))
        {
            return copies;
        }

        var digest = Digest.TryParse(copies.Digest, out var resolved) ? resolved : request.Digest;
        var list = store.Get(request.QualifiedRepository);
        if (options.UsesGrants && !pool.IsListed(list.Repository))
        {
            list = await exchange.ExchangeAsync(list, Reach.Few, cancellationToken);

            // The few may be new holders, which have not received the list yet.
            list = IsOpen(list, digest) ? list : await exchange.ExchangeAsync(list, Reach.All, cancellationToken);
        }

        if (IsOpen(list, digest))
        {
            return copies with { Grant = ImageGrant.Everybody };
        }

        var since = list.Grants.Where(grant => Opens(grant, request, digest)).Min(FirstUseOf);
        return copies with { Grant = since is null ? ImageGrant.None : ImageGrant.Credentials, GrantedSince = since };
    }

    private static bool Opens(Grant grant, ContentRequest request, Digest? digest)
    {
        var alone = new GrantList { Grants = { grant } };
        return digest is { } image ? alone.HasCredentialsFor(request, image) : alone.HasCredentials();
    }

    /// <summary>A grant of 0.4.0 has only the time of its last use.</summary>
    private static DateTimeOffset? FirstUseOf(Grant grant)
    {
        var time = grant.CreatedAt > 0 ? grant.CreatedAt : grant.ChangedAt;
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(time, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
    }

    private bool IsOpen(GrantList list, Digest? digest) => pool.IsOpenToPods(list) || (digest is { } image && list.IsImported(image));
}
