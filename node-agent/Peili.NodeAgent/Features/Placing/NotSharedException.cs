using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>This node's registries or filters exclude an image.</summary>
internal sealed class NotSharedException(string image)
    : IOException($"spec.registries or spec.filters of its RegistryMirror exclude {image}")
{
    public static void ThrowIfExcluded(RegistryPolicy policy, ContentRequest image)
    {
        if (policy.Check(image) is not null)
        {
            throw new NotSharedException(image.QualifiedName);
        }
    }
}
