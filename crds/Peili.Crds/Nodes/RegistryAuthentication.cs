using System.Text.Json.Serialization;

namespace Peili.Crds;

/// <summary>How containerd authenticates to the agent.</summary>
public enum RegistryAuthentication
{
    /// <summary>containerd sends a secret that only it can read.</summary>
    [JsonStringEnumMemberName("header")]
    Header,

    /// <summary>containerd sends no secret, because the settings of this platform cannot hold one.</summary>
    [JsonStringEnumMemberName("none")]
    None,
}
