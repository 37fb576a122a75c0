using Microsoft.Extensions.Logging;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>Writes an agent's log into the cluster's trace.</summary>
internal sealed class NodeLog(VirtualCluster cluster, string node) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var message = formatter(state, exception);
        cluster.Trace(node, message);
        if (logLevel > LogLevel.Debug)
        {
            cluster.Remarks.Add(message);
        }
    }

    public void Dispose()
    {
        // The trace outlives the agent.
    }
}
