namespace Peili.NodeAgent.Common.Protocol;

/// <summary>An entry of the table of routes. The first route of a listener that matches a request answers it.</summary>
/// <param name="Listener">The listener that serves it.</param>
/// <param name="Matches">Selects its requests; null for the route that answers all other requests of the listener.</param>
/// <param name="HandleAsync">Answers a request.</param>
internal sealed record Route(Listener Listener, Func<HttpRequest, bool>? Matches, RequestDelegate HandleAsync);
