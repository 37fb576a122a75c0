namespace Peili.TestSupport.Tiers;

/// <summary>
/// Raises the tier of the tests in an assembly, class or base class, or of all test classes that take this class as a fixture.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class TierAttribute(Tier tier) : Attribute
{
    public Tier Tier => tier;
}
