namespace Peili.Delivery.Pipes;

/// <summary>
/// The program of a pipe pod, assembled from pipe-amd64.s and pipe-arm64.s. It is machine code because it must fit into a ConfigMap and
/// run in any image: the smallest native .NET program has 1.7 MB. After a change of the source, PipeProgramTests prints the new bytes.
/// </summary>
internal static class PipeProgram
{
    private const string Amd64 =
        "48833c24017509b8220000000f05ebf7bf01000000be0100000031d2b8290000000f054885c0787389c389df488d3586000000ba12000000"
        + "b82a0000000f054885c078574881ec00000100b8390000000f054189dc41bd010000004885c0783b75064531e44189dd4489e74889e6ba00"
        + "000100b8000000000f054885c07e1c4889c24489efb8010000000f054885c0780a4801c64829c275ecebcd4989c689dfbe01000000b83000"
        + "00000f054c89f748f7dfb83c0000000f050100636f6e7461696e6572642e736f636b00";

    private const string Arm64 =
        "e00340f91f0400f101010054000080d2010080d2020080d2030080d2280980d2010000d4faffff17200080d2210080d2020080d2c81880d2"
        + "010000d4f30300aa2004f8b701050010420280d2681980d2010000d48003f8b7ff4340d1200280d2010080d2881b80d2010000d4c002f8b7"
        + "f40313aa350080d2600000b5140080d2f50313aae00314aae10300912200a0d2e80780d2010000d41f0000f14d010054e20300aae00315aa"
        + "080880d2010000d4a000f8b72100008b420000eb41ffff54f1ffff17f60300aae00313aa210080d2481a80d2010000d4e00316cba80b80d2"
        + "010000d40100636f6e7461696e6572642e736f636b00";

    /// <summary>Returns the executable for amd64 or arm64.</summary>
    public static byte[] For(string architecture) =>
        ElfFile.Create(architecture, Convert.FromHexString(architecture == "arm64" ? Arm64 : Amd64));
}
