namespace Peili.NodeAgent.Tests.Support;

/// <summary>Tests on an <see cref="IdleClock"/> run alone in their process, because another test's work would stop the clock.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class OnIdleClock;
