using System.Text.Json;
using Peili.Delivery.Images;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Archives;

/// <summary>Reads the descriptors of an archive, which may be malformed.</summary>
internal static class ArchiveDescriptors
{
    /// <exception cref="InvalidDataException">It is not a descriptor with a SHA-256 digest.</exception>
    public static Descriptor ToDescriptor(this JsonElement json) => Descriptor.Read(json) ?? throw new InvalidDataException(
        $"the descriptor of \"{ArchivePath.Printable(json.Text("digest") ?? "")}\" lacks a size or a SHA-256 digest");
}
