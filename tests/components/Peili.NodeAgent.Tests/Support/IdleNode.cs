using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>Keeps an agent's timeouts independent of the tests that run beside it.</summary>
internal sealed class IdleNode : INodeLoad
{
    public double Slowdown => 1;
}
