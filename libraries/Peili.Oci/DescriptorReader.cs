using System.Text.Json;

namespace Peili.Oci;

/// <summary>Reads one descriptor of a manifest or an index. A field of the wrong type counts as absent.</summary>
internal static class DescriptorReader
{
    /// <summary>Reads the value at the reader's position to its end. Returns null if it is no object with a SHA-256 digest.</summary>
    public static IndexEntry? Read(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            reader.Skip();
            return null;
        }

        string? mediaType = null;
        Digest? digest = null;
        long size = 0;
        Platform? platform = null;
        var hasFeatures = false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (MoveTo(ref reader, "mediaType"u8))
            {
                mediaType = Manifest.ReadMediaType(ref reader);
            }
            else if (MoveTo(ref reader, "digest"u8))
            {
                digest = reader.TokenType == JsonTokenType.String && Digest.TryParse(reader.ValueSpan, out var parsed) ? parsed : null;
            }
            else if (MoveTo(ref reader, "size"u8))
            {
                size = reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out var number) ? number : 0;
            }
            else if (MoveTo(ref reader, "platform"u8) && reader.TokenType == JsonTokenType.StartObject)
            {
                platform = ReadPlatform(ref reader, out hasFeatures);
            }

            reader.Skip();
        }

        if (digest is null)
        {
            return null;
        }

        return new IndexEntry(new Descriptor(mediaType ?? "", digest.Value, size), platform) { NeedsOsFeatures = hasFeatures };
    }

    private static Platform ReadPlatform(ref Utf8JsonReader reader, out bool hasFeatures)
    {
        hasFeatures = false;
        string? os = null;
        string? architecture = null;
        string? variant = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (MoveTo(ref reader, "os"u8))
            {
                os = ReadText(ref reader);
            }
            else if (MoveTo(ref reader, "architecture"u8))
            {
                architecture = ReadText(ref reader);
            }
            else if (MoveTo(ref reader, "variant"u8))
            {
                variant = ReadText(ref reader);
            }
            else if (MoveTo(ref reader, "os.features"u8) && reader.TokenType == JsonTokenType.StartArray)
            {
                var ahead = reader;
                hasFeatures = ahead.Read() && ahead.TokenType != JsonTokenType.EndArray;
            }

            reader.Skip();
        }

        return new Platform(os, architecture, variant);
    }

    /// <summary>Moves from a property's name to its value, if it has this name. No tool escapes the letters of these names.</summary>
    private static bool MoveTo(ref Utf8JsonReader reader, ReadOnlySpan<byte> name) => reader.ValueSpan.SequenceEqual(name) && reader.Read();

    /// <summary>Returns a string or a property's name. Returns null for another token, and for a text that is not valid Unicode.</summary>
    public static string? ReadText(ref Utf8JsonReader reader)
    {
        try
        {
            return reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName ? reader.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }
}
