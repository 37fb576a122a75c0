using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Api;

/// <summary>How Kubernetes' objects are read, without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Pod))]
[JsonSerializable(typeof(Deployment))]
[JsonSerializable(typeof(ApiObject))]
[JsonSerializable(typeof(JsonNode))]
internal sealed partial class PluginJson : JsonSerializerContext;
