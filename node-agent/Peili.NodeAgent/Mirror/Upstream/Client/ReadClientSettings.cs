namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Returns containerd's settings as they were last read.</summary>
internal delegate ClientSettings ReadClientSettings();
