using System.Text.Json.Serialization;

namespace Peili.Kubectl.Status.Pulls;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true)]
[JsonSerializable(typeof(PullList))]
internal sealed partial class PullsJson : JsonSerializerContext;
