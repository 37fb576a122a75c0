namespace Peili.NodeAgent.Status.Operations;

/// <summary>A feature's read-only routes on the operations listener, which has already checked the method and the host name.</summary>
internal interface IOperationsRoutes
{
    /// <summary>The routes, as the response to an unknown path lists them.</summary>
    string Usage { get; }

    /// <summary>Returns the handler of a path; null if the path is not one of these routes.</summary>
    RequestDelegate? FindHandler(string? path);
}
