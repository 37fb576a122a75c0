namespace Peili.Containerd.Layers;

/// <summary>Counts the garbage-collection labels of one blob in a list of contents, without allocating.</summary>
internal struct LabelCounter
{
    private bool _hasConfig;
    private bool _hasLayers;

    /// <summary>The number of Peili's labels.</summary>
    public int Ours { get; private set; }

    /// <summary>True for an image manifest whose layers containerd discards, or that has labels of Peili.</summary>
    public readonly bool IsDiscarding => Ours > 0 || (_hasConfig && !_hasLayers);

    private static ReadOnlySpan<byte> Prefix => "containerd.io/gc.ref.content."u8;

    /// <summary>Counts one entry of the map of labels.</summary>
    public void Add(ReadOnlySpan<byte> entry)
    {
        var reader = new ProtobufReader(entry);
        if (reader.Read() && reader.Field == 1 && reader.Bytes.StartsWith(Prefix))
        {
            var name = reader.Bytes[Prefix.Length..];
            _hasConfig |= name.SequenceEqual("config"u8);
            _hasLayers |= name.StartsWith("l."u8);
            Ours += name.StartsWith("peili."u8) ? 1 : 0;
        }
    }
}
