using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Reads single image records with their labels.</summary>
internal static class ImageLookup
{
    extension(Image record)
    {
        public bool IsPinned => record.Labels.GetValueOrDefault(CriLabels.Pinned) == CriLabels.PinnedValue;
    }

    extension(INodeStore store)
    {
        /// <summary>Most names are absent, and containerd reads all records for a list. So the cheap call comes first.</summary>
        public async Task<Image?> FindImageAsync(string name, CancellationToken cancellationToken)
        {
            if (await store.GetImageTargetAsync(name, cancellationToken) is null)
            {
                return null;
            }

            return (await store.ListImagesAsync(name, cancellationToken)).FirstOrDefault(image => image.Name == name);
        }
    }
}
