namespace Peili.Hosting;

/// <summary>Registers one instance under several types.</summary>
public static class ServiceAliases
{
    /// <summary>Makes a registered service available as one of its interfaces or base classes.</summary>
    public static void AddAlias<TInterface, TService>(this IServiceCollection services)
        where TInterface : class
        where TService : class, TInterface =>
        services.AddSingleton<TInterface>(provider => provider.GetRequiredService<TService>());
}
