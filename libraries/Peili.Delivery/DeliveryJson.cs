using System.Text.Json.Serialization;
using Peili.Crds.BuiltIn;

namespace Peili.Delivery;

/// <summary>Serializers that need no reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Pod))]
[JsonSerializable(typeof(Node))]
internal sealed partial class DeliveryJson : JsonSerializerContext;
