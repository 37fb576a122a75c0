using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Decides whether the registry listener has a secret, and whether clients need it.</summary>
internal static partial class RegistryAccessServices
{
    public static void AddRegistryAccess(this IServiceCollection services, AgentOptions options)
    {
        if (options.RegistryAuthentication == RegistryAuthentication.Header)
        {
            var secret = RegistrySecretFile.ReadOrCreate(options.StatePath, replacesInvalid: options.HostsDirectory is not null);
            services.AddSingleton(new RegistryAccess(secret, isRequired: true));
            return;
        }

        services.AddSingleton(provider =>
        {
            var logger = provider.GetRequiredService<ILogger<RegistryAccess>>();
            return new RegistryAccess(WritesBesidePlatform(options) ? TryReadSecret(options.StatePath, logger) : null, isRequired: false);
        });
    }

    /// <summary>
    /// The entries of such a platform have no secret, but the agent's can. Elsewhere a person has chosen to go without one, and users
    /// other than root could no longer read the hosts files.
    /// </summary>
    private static bool WritesBesidePlatform(AgentOptions options) =>
        options is { Flavor: { } flavor, HostsDirectory: { } directory }
        && !FlavorCatalog.BuiltIn.Get(flavor).RegistryAuth
        && !WriteAccess.IsDenied(directory);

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
        Message = "Cannot store the registry secret. Until the next start, errors of pulls may lack their cause: {Reason}")]
    private static partial void LogNoSecret(ILogger logger, string reason);
}
