using System.Text.Json.Serialization;
using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Common.Workloads;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(WorkloadObject))]
[JsonSerializable(typeof(WorkloadSpec))]
[JsonSerializable(typeof(Placement))]
[JsonSerializable(typeof(Node))]
internal sealed partial class WorkloadJson : JsonSerializerContext;
