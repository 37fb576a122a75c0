using System.Text.Json.Serialization;

namespace Peili.Containerd.Hosts;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    IgnoreReadOnlyProperties = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(HostsRecord))]
internal sealed partial class HostsRecordJson : JsonSerializerContext;
