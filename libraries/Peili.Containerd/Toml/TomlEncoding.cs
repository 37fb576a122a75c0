using System.Text;
using Peili.Containerd.Configuration;
using Peili.Containerd.Toml.Parsing;

namespace Peili.Containerd.Toml;

/// <summary>The encoding rules of TOML files. A byte order mark stays in the text, where the parser skips it.</summary>
internal static class TomlEncoding
{
    /// <summary>UTF-8 that throws on invalid bytes, because they could not be written back.</summary>
    public static Encoding Strict { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Decodes a file without loss, so that it can be edited.</summary>
    /// <exception cref="TomlException">The file is not UTF-8.</exception>
    public static string Decode(ReadOnlySpan<byte> toml)
    {
        try
        {
            return Strict.GetString(toml);
        }
        catch (DecoderFallbackException exception)
        {
            var valid = new SourceText(Strict.GetString(toml[..exception.Index]), file: null);
            throw valid.Failure(
                $"byte 0x{toml[exception.Index]:X2} is not UTF-8, which containerd 2 requires; save the file as UTF-8, not as UTF-16 or Latin-1",
                valid.Text.Length);
        }
    }

    /// <summary>Decodes a file as a release does. containerd 2 refuses a byte order mark and invalid UTF-8; containerd 1 accepts both.</summary>
    /// <exception cref="TomlException">The release refuses the file.</exception>
    public static string Decode(ReadOnlySpan<byte> toml, ReleaseNumber release)
    {
        if (release.ToleratesTomlEncoding)
        {
            return Encoding.UTF8.GetString(toml);
        }

        var text = Decode(toml);
        return text.StartsWith(SourceText.ByteOrderMark)
            ? throw new TomlException("begins with a byte order mark, which containerd 2 refuses; save it as UTF-8 without one", new TomlPosition(1, 1))
            : text;
    }
}
