using System.Text.Json.Serialization;
using Peili.AgentApi.Reports.Status;
using Peili.Hosting;

namespace Peili.NodeAgent.Features.Page;

/// <summary>What the page reads, on one line each, as server-sent events need it.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(PageSummary))]
[JsonSerializable(typeof(PageTransfers))]
[JsonSerializable(typeof(IReadOnlyList<MemberReport>))]
[JsonSerializable(typeof(IReadOnlyList<Problem>))]
[JsonSerializable(typeof(PullReport[]))]
[JsonSerializable(typeof(ImagesReport))]
internal sealed partial class PageJson : JsonSerializerContext;
