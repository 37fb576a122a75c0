using Peili.Delivery.Pipes;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// A static Linux program that exits with status 0, written here byte by byte: an ELF header, one segment and the system call. Containers of any image can run it, also of images without a
/// shell, and nodes get it from a ConfigMap.
/// </summary>
internal static class ExitProgram
{
    /// <summary>exit(0): xor edi, edi; mov eax, 60; syscall.</summary>
    private static readonly byte[] s_amd64 = [0x31, 0xff, 0xb8, 0x3c, 0x00, 0x00, 0x00, 0x0f, 0x05];

    /// <summary>exit(0): mov x0, #0; mov x8, #93; svc #0.</summary>
    private static readonly byte[] s_arm64 = [0x00, 0x00, 0x80, 0xd2, 0xa8, 0x0b, 0x80, 0xd2, 0x01, 0x00, 0x00, 0xd4];

    /// <summary>The program for each architecture, by Kubernetes' name for it.</summary>
    public static IReadOnlyDictionary<string, byte[]> All { get; } = new Dictionary<string, byte[]>
    {
        ["amd64"] = ElfFile.Create("amd64", s_amd64),
        ["arm64"] = ElfFile.Create("arm64", s_arm64),
    };
}
