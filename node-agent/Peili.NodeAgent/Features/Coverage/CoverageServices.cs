using Peili.Hosting;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Coverage: rehearses pulls in an outage, for <c>kubectl peili coverage</c>.</summary>
internal static class CoverageServices
{
    public static void AddCoverage(this IServiceCollection services)
    {
        services.AddSingleton<OutageRules>();
        services.AddSingleton<GrantPrediction>();
        services.AddSingleton<CopiesEndpoint>();
        services.AddAlias<IOperationsRoutes, CopiesEndpoint>();
    }
}
