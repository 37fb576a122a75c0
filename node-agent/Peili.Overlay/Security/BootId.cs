using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Peili.Overlay.Security;

/// <summary>
/// 128 bits of each start. The first 64 are random and name the session on the wire; the rest proves that whoever introduces itself by them has a key of
/// the cluster (<see cref="ClusterKey.Prove"/>).
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct BootId(ulong Session, ulong Rest)
{
    public const int Size = 16;

    public static BootId Draw(IRandomSource random)
    {
        Span<byte> bytes = stackalloc byte[Size];
        BootId drawn;
        do
        {
            random.Fill(bytes);
            drawn = FromBytes(bytes);
        }
        while (drawn.Session == 0); // 0 in a header means "whoever you are"

        return drawn;
    }

    public static BootId FromBytes(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));

    public void WriteBytes(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, Session);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], Rest);
    }
}
