using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Computes the keys of grants: slowly, so that root on a node cannot guess passwords cheaply, and one at a time.</summary>
/// <remarks>
/// A grant's ID needs a slow hash for each repository, and stored grants may have only that. Its alias needs one for the whole registry.
/// So only the node that makes a grant computes the ID. The salts are names, so that all nodes agree without exchanging anything.
/// </remarks>
internal sealed class CredentialHashes(SlowHash slowHash, TimeProvider time) : IDisposable
{
    /// <summary>The length of an ID or an alias, in bytes.</summary>
    public const int Length = 32;

    /// <summary>OWASP's recommendation for PBKDF2 with SHA-512. A change would invalidate every stored grant.</summary>
    private const int Iterations = 210_000;

    private const int MaxCached = 1024;

    private readonly ExpiringMap<(string Salt, Guid Credentials), byte[]> _cache = new(MaxCached, TimeSpan.FromHours(1), time);
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The <see cref="SlowHash"/> of grants, on a thread of its own.</summary>
    public static Task<byte[]> Pbkdf2Async(string secret, string salt) => Task.Factory.StartNew(
        () => Rfc2898DeriveBytes.Pbkdf2(secret, Encoding.UTF8.GetBytes(salt), Iterations, HashAlgorithmName.SHA512, Length),
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    /// <summary>Returns the key of a request's credentials in the list of its repository.</summary>
    public async Task<GrantKey> ComputeAsync(ProbeRequest request, GrantList list, CancellationToken cancellationToken)
    {
        if (!request.Credentials.HasSecret)
        {
            return GrantKey.Public;
        }

        var user = request.Credentials.UserName;
        var ofRegistry = await HashAsync(request, $"peili-grant-2\n{request.Registry}\n{user}", cancellationToken);
        var alias = ByteString.CopyFrom(HMACSHA256.HashData(ofRegistry, Encoding.UTF8.GetBytes(request.Repository)));
        var id = list.Grants.FirstOrDefault(grant => grant.Alias == alias)?.Id
            ?? ByteString.CopyFrom(await HashAsync(request, $"peili-grant-1\n{request.Repository}\n{user}", cancellationToken));
        var account = SHA256.HashData(Encoding.UTF8.GetBytes($"{request.Repository}\n{user}"));
        return new GrantKey(id, alias, ByteString.CopyFrom(account, 0, GrantKey.AccountLength));
    }

    public void Dispose()
    {
        _cache.Dispose();
        _turn.Dispose();
    }

    private async Task<byte[]> HashAsync(ProbeRequest request, string salt, CancellationToken cancellationToken)
    {
        var key = (salt, request.Credentials.Fingerprint);
        if (_cache.TryGet(key, out var hash))
        {
            return hash;
        }

        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (!_cache.TryGet(key, out hash))
            {
                hash = await slowHash(request.Credentials.Secret, salt);
                _cache.Set(key, hash);
            }

            return hash;
        }
        finally
        {
            _turn.Release();
        }
    }
}
