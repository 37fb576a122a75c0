using System.Text.Json.Serialization;

namespace Peili.NodeAgent.Mirror.PullApi.Lists;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TagList))]
[JsonSerializable(typeof(ReferrerList))]
internal sealed partial class ListsJson : JsonSerializerContext;
