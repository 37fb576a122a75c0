namespace Peili.TestSupport.Agent;

/// <summary>Prepares a test process in which agents run. A test project calls it from its module initializer.</summary>
internal static class ProcessSetup
{
    /// <summary>
    /// As many threads as <c>serve</c> has: agents and fake peers live in one process here. What agents log goes to the tests that ask for it.
    /// </summary>
    internal static void Prepare()
    {
        ThreadPool.SetMinThreads(64, 64);
        Console.SetError(TextWriter.Null);
    }
}
