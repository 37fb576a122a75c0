using System.Text.Json.Serialization;

namespace Peili.AgentApi.Reports.LoadedImages;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DiskRoom))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class LoadJson : JsonSerializerContext;
