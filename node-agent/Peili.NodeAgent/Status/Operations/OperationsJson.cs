using System.Text.Json.Serialization;
using Peili.AgentApi.Reports.Checks;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>The node's check as <c>/check</c> serves it, on one line.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(CheckReport))]
internal sealed partial class OperationsJson : JsonSerializerContext;
