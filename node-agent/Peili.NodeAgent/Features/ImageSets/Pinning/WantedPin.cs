using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.ImageSets.Pinning;

/// <summary>An image that this node is to pin.</summary>
internal sealed class WantedPin(Digest target) : WantedImage(new Backoff(TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(10)))
{
    private volatile string? _refusal;

    public Digest Target => target;

    /// <summary>The reason why the last attempt has failed; null if it has not. Any thread may read it.</summary>
    public string? Refusal { get => _refusal; set => _refusal = value; }
}
