using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Peili.Hosting;

/// <summary>Adds background work to a host.</summary>
public static class BackgroundLoops
{
    /// <summary>Adds a <see cref="Job"/>, which starts again after a failure.</summary>
    /// <typeparam name="T">The service that does the work.</typeparam>
    /// <param name="services">The host's.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="run">Selects the method that runs until its token fires.</param>
    public static void AddJob<T>(this IServiceCollection services, string name, Func<T, Func<CancellationToken, Task>> run)
        where T : notnull
    {
        services.TryAddSingleton<FailureTable>();
        services.TryAddSingleton<JobRunner>();
        services.AddKeyedSingleton(name, (provider, _) => new Job(name, run(provider.GetRequiredService<T>())));
        AddLoop(services, name, provider =>
        {
            var runner = provider.GetRequiredService<JobRunner>();
            var job = provider.GetRequiredKeyedService<Job>(name);
            return token => runner.RunAsync(job, token);
        });
    }

    /// <summary>Adds work without which the program is useless, and which cannot start twice. Its failure ends the program.</summary>
    /// <inheritdoc cref="AddJob"/>
    public static void AddVitalJob<T>(this IServiceCollection services, string name, Func<T, Func<CancellationToken, Task>> run)
        where T : notnull =>
        AddLoop(services, name, provider => run(provider.GetRequiredService<T>()));

    private static void AddLoop(IServiceCollection services, string name, Func<IServiceProvider, Func<CancellationToken, Task>> run) =>
        services.AddSingleton<IHostedService>(provider => new BackgroundLoop(
            name,
            run(provider),
            provider.GetRequiredService<IHostApplicationLifetime>(),
            provider.GetRequiredService<ILogger<BackgroundLoop>>()));
}
