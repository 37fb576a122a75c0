using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.PullApi.Clients;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Decides whether the registry listener has a secret, and whether clients need it.</summary>
internal static partial class RegistryAccessServices
{
    public static void AddRegistryAccess(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<PlatformEntries>();
        services.AddSingleton<CgroupProbe>();
        services.AddSingleton<ContainerdCgroup>();
        services.AddSingleton<RegistryGate>();
        if (options.RegistryAuthentication == RegistryAuthentication.None)
        {
            services.AddSingleton(new RegistryAccess(secret: null, RegistryClients.All));
            return;
        }

        if (options.Flavor is null || FlavorCatalog.BuiltIn.Get(options.Flavor).RegistryAuth)
        {
            var secret = RegistrySecretFile.ReadOrCreate(options.StatePath, replacesInvalid: options.HostsDirectory is not null);
            services.AddSingleton(new RegistryAccess(secret, RegistryClients.WithSecret));
            return;
        }

        services.AddRoute<CgroupProbe>(Listener.Registry, CgroupProbe.Owns, probe => probe.HandleAsync);
        services.AddSingleton(provider =>
        {
            var logger = provider.GetRequiredService<ILogger<RegistryAccess>>();
            return new RegistryAccess(TryReadSecret(options.StatePath, logger), RegistryClients.WithSecretOrContainerd);
        });
    }

    /// <summary>The agent mirrors without it, so a full disk does not prevent its start.</summary>
    private static string? TryReadSecret(string statePath, ILogger logger)
    {
        try
        {
            return RegistrySecretFile.ReadOrCreate(statePath, replacesInvalid: true);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            LogNoSecret(logger, exception.Message);
            return null;
        }
    }

    [LoggerMessage(
        EventId = 131,
        Level = LogLevel.Warning,
        Message = "Cannot store the registry secret. Until the next start, only containerd can pull, and by plain HTTP: {Reason}")]
    private static partial void LogNoSecret(ILogger logger, string reason);
}
