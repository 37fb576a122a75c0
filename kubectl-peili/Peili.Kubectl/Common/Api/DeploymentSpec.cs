using System.Text.Json;

namespace Peili.Kubectl.Common.Api;

/// <summary>What is wanted of a Deployment.</summary>
internal sealed record DeploymentSpec
{
    public int? Replicas { get; init; }

    /// <summary>The template of its pods.</summary>
    public JsonElement? Template { get; init; }
}
