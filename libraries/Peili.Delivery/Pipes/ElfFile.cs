using System.Buffers.Binary;

namespace Peili.Delivery.Pipes;

/// <summary>Wraps machine code in a static Linux executable: an ELF header and one segment.</summary>
internal static class ElfFile
{
    private const ulong Address = 0x400000;
    private const int HeaderSize = 64;
    private const int SegmentSize = 56;
    private const ushort Executable = 2;
    private const ushort Amd64 = 62;
    private const ushort Arm64 = 183;

    /// <summary>Returns the executable.</summary>
    /// <param name="architecture">amd64 or arm64.</param>
    /// <param name="code">Position-independent code, which starts at its first byte.</param>
    public static byte[] Create(string architecture, byte[] code)
    {
        var machine = architecture switch
        {
            "amd64" => Amd64,
            "arm64" => Arm64,
            _ => throw new ArgumentOutOfRangeException(nameof(architecture), architecture, "must be amd64 or arm64"),
        };
        var program = new byte[HeaderSize + SegmentSize + code.Length];
        var header = program.AsSpan();

        // e_ident: 64 bits, little endian, version 1.
        new byte[] { 0x7f, (byte)'E', (byte)'L', (byte)'F', 2, 1, 1 }.CopyTo(header);
        BinaryPrimitives.WriteUInt16LittleEndian(header[16..], Executable);
        BinaryPrimitives.WriteUInt16LittleEndian(header[18..], machine);
        BinaryPrimitives.WriteUInt32LittleEndian(header[20..], 1);
        BinaryPrimitives.WriteUInt64LittleEndian(header[24..], Address + HeaderSize + SegmentSize);
        BinaryPrimitives.WriteUInt64LittleEndian(header[32..], HeaderSize);
        BinaryPrimitives.WriteUInt16LittleEndian(header[52..], HeaderSize);
        BinaryPrimitives.WriteUInt16LittleEndian(header[54..], SegmentSize);
        BinaryPrimitives.WriteUInt16LittleEndian(header[56..], 1);

        // One segment to load, readable and executable: the whole file.
        var segment = header[HeaderSize..];
        BinaryPrimitives.WriteUInt32LittleEndian(segment, 1);
        BinaryPrimitives.WriteUInt32LittleEndian(segment[4..], 5);
        BinaryPrimitives.WriteUInt64LittleEndian(segment[16..], Address);
        BinaryPrimitives.WriteUInt64LittleEndian(segment[24..], Address);
        BinaryPrimitives.WriteUInt64LittleEndian(segment[32..], (ulong)program.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(segment[40..], (ulong)program.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(segment[48..], 0x10000);
        code.CopyTo(header[(HeaderSize + SegmentSize)..]);
        return program;
    }
}
