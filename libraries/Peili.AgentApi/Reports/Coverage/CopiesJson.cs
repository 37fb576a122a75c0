using System.Text.Json.Serialization;

namespace Peili.AgentApi.Reports.Coverage;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CopiesReport))]
internal sealed partial class CopiesJson : JsonSerializerContext;
