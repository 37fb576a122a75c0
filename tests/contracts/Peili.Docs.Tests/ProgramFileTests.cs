using System.Buffers.Binary;
using Peili.Docs.Tests.Support;

namespace Peili.Docs.Tests;

/// <summary>What docs/standalone.md states about the program files. In <c>make test-e2e</c> they are the native ones.</summary>
[Tier(Tier.E2E)]
public sealed class ProgramFileTests
{
    /// <summary>The offset of <c>e_type</c> in the header of elf(5).</summary>
    private const int TypeOffset = 16;

    /// <summary><c>ET_DYN</c>. A program with a fixed address has <c>ET_EXEC</c>.</summary>
    private const int PositionIndependent = 3;

    public static TheoryData<string> Names => [.. Programs.Ours];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_program_is_position_independent(string program)
    {
        using var file = File.OpenRead(Programs.Find(program)!);
        var header = new byte[TypeOffset + sizeof(ushort)];
        file.ReadExactly(header);

        ((int)BinaryPrimitives.ReadUInt16LittleEndian(header.AsSpan(TypeOffset))).ShouldBe(PositionIndependent);
    }
}
