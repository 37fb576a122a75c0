using System.Text.Json.Serialization;
using Peili.Operator.Resources;

namespace Peili.Kubectl.Workloads;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(WorkloadObject))]
[JsonSerializable(typeof(Placement))]
[JsonSerializable(typeof(Node))]
internal sealed partial class WorkloadJson : JsonSerializerContext;
