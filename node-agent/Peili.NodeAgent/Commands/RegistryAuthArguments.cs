using System.CommandLine;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Commands;

/// <summary>Binds <c>--registry-auth</c> of <c>serve</c>.</summary>
internal static class RegistryAuthArguments
{
    public static bool IsInPod => Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null;

    public static RegistryAuthentication Bind(ParseResult parsed, bool insecure, string? flavor, bool isInPod)
    {
        var value = parsed.GetRequiredValue(CommonOptions.RegistryAuthentication).Value;
        if (insecure)
        {
            var isGiven = parsed.GetResult(CommonOptions.RegistryAuthentication) is { Implicit: false };
            return isGiven ? value : RegistryAuthentication.None;
        }

        // The operator passes none for these flavors, because an agent of 0.9.0 would otherwise refuse the platform's entries.
        var isFromOperator = isInPod && flavor is not null && !FlavorCatalog.BuiltIn.Get(flavor).RegistryAuth;
        return isFromOperator ? RegistryAuthentication.Header : value;
    }
}
