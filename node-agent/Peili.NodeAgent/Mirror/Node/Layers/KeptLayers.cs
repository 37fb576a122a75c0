namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>
/// The layers that Peili's labels keep, in the order in which they were served. A layer counts once, however many manifests name it,
/// and only while it is on disk. No change costs more than the layers that it concerns. Safe for use by many threads.
/// </summary>
internal sealed class KeptLayers
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Digest, HashSet<Digest>> _manifests = [];
    private readonly Dictionary<Digest, LinkedListNode<Layer>> _layers = [];

    /// <summary>The layers, the least recently served first. A pull sets its place, long before its size is known.</summary>
    private readonly LinkedList<Layer> _order = new();
    private long _bytes;

    /// <summary>The size of the kept layers.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Returns all manifests and layers.</summary>
    public Digest[] ListBlobs()
    {
        lock (_lock)
        {
            return [.. _manifests.Keys, .. _layers.Keys];
        }
    }

    /// <summary>Returns the number of labels on a manifest; null if the manifest is not recorded.</summary>
    public int? CountLabels(Digest manifest)
    {
        lock (_lock)
        {
            return _manifests.GetValueOrDefault(manifest)?.Count;
        }
    }

    /// <summary>Returns the size of those of the layers that are kept.</summary>
    public long BytesOf(IEnumerable<Digest> layers)
    {
        lock (_lock)
        {
            return layers.Sum(layer => _layers.GetValueOrDefault(layer)?.Value.Size ?? 0);
        }
    }

    /// <summary>Records the labels of a manifest. New layers count from their first <see cref="SetSize"/> on.</summary>
    public void SetLabels(Digest manifest, IEnumerable<Digest> layers)
    {
        lock (_lock)
        {
            var before = _manifests.GetValueOrDefault(manifest) ?? [];
            var after = _manifests[manifest] = [.. layers];
            foreach (var layer in before.Where(layer => !after.Contains(layer)))
            {
                Unlink(manifest, layer);
            }

            foreach (var layer in after)
            {
                (_layers[layer] = _layers.GetValueOrDefault(layer) ?? _order.AddLast(new Layer(layer))).Value.Manifests.Add(manifest);
            }
        }
    }

    /// <summary>Records that one label is removed.</summary>
    public void RemoveLabel(Digest manifest, Digest layer)
    {
        lock (_lock)
        {
            if (_manifests.GetValueOrDefault(manifest)?.Remove(layer) == true)
            {
                Unlink(manifest, layer);
            }
        }
    }

    /// <summary>Records the size of any blob; null if it is gone. A manifest takes its labels with it.</summary>
    public void SetSize(Digest blob, long? size)
    {
        lock (_lock)
        {
            if (_layers.TryGetValue(blob, out var node))
            {
                Resize(node, size ?? 0);
            }

            if (size is null && _manifests.Remove(blob, out var layers))
            {
                foreach (var layer in layers)
                {
                    Unlink(blob, layer);
                }
            }
        }
    }

    /// <summary>
    /// Records that a blob was served or pulled. A manifest counts for all its layers: nodes that have a base layer do not ask for it
    /// again, and every image on it is incomplete without it.
    /// </summary>
    public void Touch(Digest blob)
    {
        lock (_lock)
        {
            foreach (var layer in _manifests.GetValueOrDefault(blob) ?? [blob])
            {
                if (_layers.TryGetValue(layer, out var node))
                {
                    _order.Remove(node);
                    _order.AddLast(node);
                }
            }
        }
    }

    /// <summary>Selects the labels to remove so that the rest fits: the least recently served first, preferred layers last.</summary>
    /// <param name="allowance">The bytes that may stay.</param>
    /// <param name="preferred">The layers that go last.</param>
    /// <param name="exempt">The layers that stay even if the rest does not fit.</param>
    /// <param name="budget">An image above this size goes first, unless it is preferred. It would otherwise displace all others.</param>
    /// <returns>The layers by manifest.</returns>
    public Dictionary<Digest, List<Digest>> SelectExcess(
        long allowance, IReadOnlySet<Digest> preferred, IReadOnlySet<Digest>? exempt = null, long budget = long.MaxValue)
    {
        var labels = new Dictionary<Digest, List<Digest>>();
        lock (_lock)
        {
            var excess = _bytes - allowance;
            var oversized = _manifests.Where(manifest => manifest.Value.Sum(layer => _layers[layer].Value.Size) > budget)
                .Select(manifest => manifest.Key).ToHashSet();
            var candidates = _order.Where(layer => !preferred.Contains(layer.Digest))
                .OrderByDescending(layer => layer.Manifests.IsSubsetOf(oversized))
                .Concat(_order.Where(layer => preferred.Contains(layer.Digest)))
                .Where(layer => layer.Size > 0 && exempt?.Contains(layer.Digest) != true);
            foreach (var layer in candidates.TakeWhile(_ => excess > 0))
            {
                excess -= layer.Size;
                foreach (var manifest in layer.Manifests)
                {
                    (labels[manifest] = labels.GetValueOrDefault(manifest) ?? []).Add(layer.Digest);
                }
            }
        }

        return labels;
    }

    private void Unlink(Digest manifest, Digest layer)
    {
        var node = _layers[layer];
        node.Value.Manifests.Remove(manifest);
        if (node.Value.Manifests.Count == 0)
        {
            Resize(node, 0);
            _order.Remove(node);
            _layers.Remove(layer);
        }
    }

    private void Resize(LinkedListNode<Layer> node, long size)
    {
        Interlocked.Add(ref _bytes, size - node.Value.Size);
        node.Value.Size = size;
    }

    private sealed class Layer(Digest digest)
    {
        public Digest Digest => digest;

        /// <summary>Zero while the layer is not on disk.</summary>
        public long Size { get; set; }

        public HashSet<Digest> Manifests { get; } = [];
    }
}
