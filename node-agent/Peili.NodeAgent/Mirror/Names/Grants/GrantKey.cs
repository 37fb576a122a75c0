using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Identifies a grant in the list of one repository. grants.proto describes the hashes.</summary>
internal sealed record GrantKey(ByteString Id, ByteString Alias, ByteString Account)
{
    public const int AccountLength = 4;

    /// <summary>The key of a pull without credentials.</summary>
    public static GrantKey Public { get; } = new(GrantLists.PublicId, ByteString.Empty, ByteString.Empty);

    /// <summary>The key of the images that were imported or built on a node.</summary>
    public static GrantKey Import { get; } = Of(GrantKind.Import, pool: string.Empty);

    public GrantKind Kind { get; init; }

    /// <summary>Returns the key of a grant that does not depend on a pull's credentials.</summary>
    public static GrantKey Of(GrantKind kind, string pool)
    {
        var id = SHA256.HashData(Encoding.UTF8.GetBytes($"peili-grant-kind\n{(int)kind}\n{pool}"));
        return new GrantKey(ByteString.CopyFrom(id), ByteString.Empty, ByteString.CopyFrom(id, 0, AccountLength)) { Kind = kind };
    }
}
