using System.Text.Json.Serialization;
using Peili.Kubernetes.Serialization;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>Reads workloads without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, Converters = [typeof(SharedStringConverter)])]
[JsonSerializable(typeof(Workload))]
[JsonSerializable(typeof(WorkloadPod))]
internal sealed partial class WorkloadJson : JsonSerializerContext;
