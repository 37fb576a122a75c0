using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Peili.TestSupport.Tiers;

/// <summary>
/// Gives every test exactly one trait <c>Tier</c>, and one trait <c>Runs</c>. xUnit's own traits add up, so a class could not override
/// its assembly.
/// </summary>
public sealed class TieredFramework : XunitTestFramework
{
    /// <summary>Returns the highest tier of the method, its class, its fixtures, its assembly and its namespace.</summary>
    internal static Tier TierOf(Type type, MethodInfo method)
    {
        if (type.Namespace?.Split('.').Contains("RealNodes") == true)
        {
            return Tier.E2E;
        }

        var fixtures = type.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Select(given => given.ParameterType);
        ICustomAttributeProvider[] sources = [method, type, type.Assembly, .. fixtures];
        return sources.SelectMany(source => source.GetCustomAttributes(typeof(TierAttribute), inherit: true))
            .Select(attribute => ((TierAttribute)attribute).Tier)
            .DefaultIfEmpty(Tier.Unit)
            .Max();
    }

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(new XunitTestAssembly(assembly, configFilePath: null, assemblyName: null));

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions, Func<ITestCase,
            ValueTask<bool>> discoveryCallback)
        {
            var tier = TierOf(testMethod.TestClass.Class, testMethod.Method).ToString();
            MemberInfo[] members = [testMethod.Method, testMethod.TestClass.Class];
            var runsAlone = members.Any(member => member.IsDefined(typeof(RunsAloneAttribute)));
            return base.FindTestsForMethod(testMethod, discoveryOptions, test =>
            {
                ((XunitTestCase)test).Traits[nameof(Tier)] = [tier];
                ((XunitTestCase)test).Traits["Runs"] = [runsAlone ? "Alone" : "Shared"];
                return discoveryCallback(test);
            });
        }
    }
}
