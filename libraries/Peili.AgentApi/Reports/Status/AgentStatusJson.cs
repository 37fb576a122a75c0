using System.Text.Json.Serialization;

namespace Peili.AgentApi.Reports.Status;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AgentStatus))]
[JsonSerializable(typeof(LocateReport))]
internal sealed partial class AgentStatusJson : JsonSerializerContext;
