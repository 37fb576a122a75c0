namespace Peili.TestSupport.Tiers;

/// <summary>
/// Marks end-to-end tests that need an idle machine, because the product rightly acts otherwise on a busy one. They get the trait
/// <c>Runs=Alone</c>, and run after all others. Their project needs a part in the list <c>alone</c> of scripts/test/e2e-suites.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class RunsAloneAttribute : Attribute;
