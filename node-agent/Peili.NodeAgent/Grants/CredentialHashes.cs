using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Grants;

/// <summary>Computes the IDs of grants: slowly, so that root on a node cannot guess passwords cheaply, and one at a time.</summary>
/// <remarks>The salt is the repository and the user name, so that all nodes compute the same ID without exchanging anything.</remarks>
internal sealed class CredentialHashes(TimeProvider time) : IDisposable
{
    /// <summary>The length of an ID, in bytes.</summary>
    public const int Length = 32;

    /// <summary>OWASP's recommendation for PBKDF2 with SHA-512. A change would invalidate every stored grant.</summary>
    private const int Iterations = 210_000;

    private const int MaxCached = 1024;

    private readonly ExpiringMap<(string Repository, Guid Credentials), ByteString> _cache = new(MaxCached, TimeSpan.FromHours(1), time);
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Returns the ID of a request's credentials for its repository.</summary>
    public async Task<ByteString> ComputeAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var credentials = request.Credentials;
        var key = (request.Repository, credentials.Fingerprint);
        if (!credentials.HasSecret)
        {
            return GrantLists.PublicId;
        }

        if (_cache.TryGet(key, out var id))
        {
            return id;
        }

        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (!_cache.TryGet(key, out id))
            {
                var salt = Encoding.UTF8.GetBytes($"peili-grant-1\n{request.Repository}\n{credentials.UserName}");
                id = ByteString.CopyFrom(await Task.Factory.StartNew(
                    () => Rfc2898DeriveBytes.Pbkdf2(credentials.Secret, salt, Iterations, HashAlgorithmName.SHA512, Length),
                    cancellationToken,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default));
                _cache.Set(key, id);
            }

            return id;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose()
    {
        _cache.Dispose();
        _turn.Dispose();
    }
}
