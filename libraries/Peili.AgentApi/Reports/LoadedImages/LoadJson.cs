using System.Text.Json.Serialization;

namespace Peili.AgentApi.Reports.LoadedImages;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DiskRoom))]
internal sealed partial class LoadJson : JsonSerializerContext;
