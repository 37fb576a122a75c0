using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Agents;

/// <summary>The list that a node's agent is to have.</summary>
/// <param name="Node">The node.</param>
/// <param name="Content">The list.</param>
/// <param name="Version">The version of the list; 0 if it is empty.</param>
/// <param name="ReportedVersion">The version in the agent's last status.</param>
internal readonly record struct NodeList<TList>(Node Node, TList Content, ulong Version, ulong ReportedVersion);
