using System.Runtime.CompilerServices;
using Peili.TestSupport.Agent;

namespace Peili.Page.Tests;

/// <summary>Runs before the first test.</summary>
internal static class TestModule
{
    [ModuleInitializer]
    internal static void Initialize() => ProcessSetup.Prepare();
}
