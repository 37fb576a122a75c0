namespace Peili.Operator.Cluster.Agents;

/// <summary>Most nodes report the same about an image, so they share one object. Thread-safe.</summary>
/// <param name="listInUse">Lists the images that reports still have. The pool drops the others whenever it has doubled.</param>
internal sealed class ImagePool(Func<IEnumerable<HeldImage>> listInUse)
{
    private const int MinCapacity = 8192;

    private readonly Lock _lock = new();
    private HashSet<HeldImage> _images = [];
    private int _capacity = MinCapacity;

    public HeldImage Share(HeldImage image)
    {
        lock (_lock)
        {
            if (_images.TryGetValue(image, out var shared))
            {
                return shared;
            }

            if (_images.Count >= _capacity)
            {
                _images = [.. listInUse()];
                _capacity = Math.Max(MinCapacity, 2 * _images.Count);
            }

            _images.Add(image);
            return image;
        }
    }
}
