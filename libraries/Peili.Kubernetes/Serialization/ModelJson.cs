using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using k8s.KubeConfigModels;
using k8s.Models;
using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Serialization;

/// <summary>How the models of this library are read and written, without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, MaxDepth = 256)]
[JsonSerializable(typeof(ApiObject))]
[JsonSerializable(typeof(V1Status))]
[JsonSerializable(typeof(Condition))]
[JsonSerializable(typeof(Lease))]
[JsonSerializable(typeof(ClusterEvent))]
[JsonSerializable(typeof(VersionInfo))]
[JsonSerializable(typeof(ExecCredentialResponse))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(JsonObject))]
internal sealed partial class ModelJson : JsonSerializerContext;
