namespace Peili.NodeAgent.Common.Protocol;

/// <summary>Lets each folder add its routes to the agent's listeners.</summary>
/// <remarks>
/// Such a route makes all its own checks. For a read-only route on the operations listener, implement <c>IOperationsRoutes</c>, which
/// checks the method and the host name.
/// </remarks>
internal static class Routes
{
    /// <summary>Has an endpoint answer the matching requests of a listener.</summary>
    public static void AddRoute<TEndpoint>(
        this IServiceCollection services, Listener listener, Func<HttpRequest, bool> matches, Func<TEndpoint, RequestDelegate> handler)
        where TEndpoint : notnull =>
        services.AddSingleton(provider => new Route(listener, matches, handler(provider.GetRequiredService<TEndpoint>())));

    /// <summary>Has an endpoint answer the requests of a listener that no other route matches.</summary>
    public static void AddDefaultRoute<TEndpoint>(
        this IServiceCollection services, Listener listener, Func<TEndpoint, RequestDelegate> handler)
        where TEndpoint : notnull =>
        services.AddSingleton(provider => new Route(listener, Matches: null, handler(provider.GetRequiredService<TEndpoint>())));
}
