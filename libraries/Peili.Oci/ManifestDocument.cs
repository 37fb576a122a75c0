using System.Text.Json;

namespace Peili.Oci;

/// <summary>A manifest or an index, parsed. Descriptors without a SHA-256 digest are left out, because no node can share them.</summary>
public sealed class ManifestDocument
{
    private readonly List<IndexEntry> _entries = [];
    private readonly List<Descriptor> _layers = [];
    private readonly List<Descriptor> _children = [];

    private ManifestDocument(string mediaType) => MediaType = mediaType;

    /// <summary>The media type that it states, or else the one that its form shows.</summary>
    public string MediaType { get; }

    /// <summary>True if it lists manifests.</summary>
    public bool IsIndex { get; private set; }

    /// <summary>The entries of an index.</summary>
    public IReadOnlyList<IndexEntry> Entries => _entries;

    /// <summary>The config of a manifest; null if it has none.</summary>
    public Descriptor? Config { get; private set; }

    /// <summary>The layers of a manifest, the lowest first. One may occur twice.</summary>
    public IReadOnlyList<Descriptor> Layers => _layers;

    /// <summary>Config, layers and entries, in the order of the document. Its subject is no child.</summary>
    public IReadOnlyList<Descriptor> Children => _children;

    /// <summary>True if a descriptor was left out.</summary>
    public bool HasUnreadableDescriptors { get; private set; }

    /// <summary>Parses bytes from anywhere.</summary>
    /// <exception cref="InvalidDataException">They are neither a manifest nor an index.</exception>
    public static ManifestDocument Parse(ReadOnlySpan<byte> json) =>
        ParseOrNull(json) ?? throw new InvalidDataException("a document of the image is neither a manifest nor an index");

    /// <summary>Parses bytes from anywhere. Returns null if they are neither a manifest nor an index.</summary>
    public static ManifestDocument? ParseOrNull(ReadOnlySpan<byte> json)
    {
        if (Manifest.DetectMediaType(json) is not { } mediaType)
        {
            return null;
        }

        var document = new ManifestDocument(mediaType);
        document.Read(json);
        return document;
    }

    private void Read(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = DescriptorReader.ReadText(ref reader);
            reader.Read();
            if (name == "config" && reader.TokenType == JsonTokenType.StartObject)
            {
                Config = ReadChild(ref reader)?.Descriptor;
            }
            else if (name == "layers" && reader.TokenType == JsonTokenType.StartArray)
            {
                _layers.AddRange(ReadChildren(ref reader).Select(layer => layer.Descriptor));
            }
            else if (name == "manifests" && reader.TokenType == JsonTokenType.StartArray)
            {
                IsIndex = true;
                _entries.AddRange(ReadChildren(ref reader));
            }
            else
            {
                reader.Skip();
            }
        }
    }

    private List<IndexEntry> ReadChildren(ref Utf8JsonReader reader)
    {
        var children = new List<IndexEntry>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (ReadChild(ref reader) is { } child)
            {
                children.Add(child);
            }
        }

        return children;
    }

    private IndexEntry? ReadChild(ref Utf8JsonReader reader)
    {
        var child = DescriptorReader.Read(ref reader);
        if (child is null)
        {
            HasUnreadableDescriptors = true;
            return null;
        }

        _children.Add(child.Descriptor);
        return child;
    }
}
