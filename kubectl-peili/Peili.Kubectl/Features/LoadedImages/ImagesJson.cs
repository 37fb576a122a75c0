using System.Text.Json.Serialization;
using Peili.Crds;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The loaded images for programs: as the API server has them, without their download tokens.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true)]
[JsonSerializable(typeof(IReadOnlyList<LoadedImage>))]
internal sealed partial class ImagesJson : JsonSerializerContext;
