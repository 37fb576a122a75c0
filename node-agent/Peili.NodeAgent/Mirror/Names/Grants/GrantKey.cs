using Google.Protobuf;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The hashes of certain credentials for one repository. grants.proto describes them.</summary>
internal sealed record GrantKey(ByteString Id, ByteString Alias, ByteString Account)
{
    /// <summary>The key of a pull without credentials.</summary>
    public static GrantKey Public { get; } = new(GrantLists.PublicId, ByteString.Empty, ByteString.Empty);
}
