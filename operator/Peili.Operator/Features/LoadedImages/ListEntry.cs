using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>An entry of the agents' lists. All lists share it, so its message must not be changed.</summary>
internal sealed class ListEntry(LoadEntry message)
{
    public LoadEntry Message => message;

    public ulong Hash { get; } = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(message.ToByteArray()));
}
