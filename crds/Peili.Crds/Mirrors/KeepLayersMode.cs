namespace Peili.Crds;

/// <summary>Whether agents keep the layers that containerd would discard.</summary>
public enum KeepLayersMode
{
    /// <summary>Agents keep them.</summary>
    Enabled,

    /// <summary>containerd discards them, so the node has none to share.</summary>
    Disabled,
}
